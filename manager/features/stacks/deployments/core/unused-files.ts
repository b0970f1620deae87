/** Finds the secrets and configs that a stack has shipped from local files, and to which no rollback can return. */
import type { FileName } from "../../../../../shared/docker-api/deployment.js";
import { SHIPPED_LABEL } from "../../../../../shared/model/secret.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { CONFIG, SECRET } from "../../../../api/lookup/core/file-kind.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";

export function unusedFiles(view: StoreView, stack: string): FileName[] {
  const released = releasesOf(view, stack).flatMap(({ Files }) => Files.map(({ ID }) => ID));
  const containers = servicesOf(view, stack)
    .flatMap(({ id }) => view.revisions(id))
    .map(({ template }) => template.ContainerSpec ?? {});
  return [SECRET, CONFIG].flatMap((kind) => {
    const used = new Set([...released, ...containers.flatMap(kind.references).map(({ id }) => id)]);
    return kind
      .all(view)
      .filter(
        ({ id, spec: { Labels } }) =>
          Labels?.[STACK_LABEL] === stack && SHIPPED_LABEL in Labels && !used.has(id),
      )
      .map(({ spec }) => spec.Name ?? "")
      .sort()
      .map((name) => ({ Kind: kind.kind, Name: name }));
  });
}
