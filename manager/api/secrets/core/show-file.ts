/** API representation of secrets and configs, and the filters of their lists. */
import type { Config as ShownConfig } from "../../../../shared/docker-api/config.js";
import type { Secret as ShownSecret } from "../../../../shared/docker-api/secret.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import type { StoreView } from "../../../store/core/view.js";
import type { FileKind, StoredFile } from "../../lookup/core/file-kind.js";
import { type Filters, passesLabels } from "../../lookup/core/filters.js";

export const FILE_FILTERS = ["id", "name", "names", "label"] as const;

export function showFile({ isReadable }: FileKind, file: StoredFile): ShownSecret | ShownConfig {
  const { id, version, createdAtMs, updatedAtMs, spec, data } = file;
  return {
    ID: id,
    Version: { Index: version },
    CreatedAt: formatTime(createdAtMs),
    UpdatedAt: formatTime(updatedAtMs),
    Spec: { ...spec, ...(isReadable && { Data: data }) },
  };
}

/**
 * Names, prefixes of names and prefixes of ids are alternatives, as in SwarmKit; only labels must
 * match in addition.
 */
export function selectFiles(
  kind: FileKind,
  view: StoreView,
  filters: Filters,
): readonly StoredFile[] {
  const valuesOf = (key: string): string[] =>
    (filters.get(key) ?? []).map((value) => value.toLowerCase());
  const names = valuesOf("names");
  const prefixes = valuesOf("name");
  const ids = valuesOf("id");
  const isListed = ({ id, spec }: StoredFile): boolean => {
    const name = spec.Name?.toLowerCase() ?? "";
    return (
      names.includes(name) ||
      prefixes.some((prefix) => name.startsWith(prefix)) ||
      ids.some((prefix) => id.startsWith(prefix))
    );
  };
  const hasNoReference = names.length + prefixes.length + ids.length === 0;
  return kind
    .all(view)
    .filter(
      (file) =>
        (hasNoReference || isListed(file)) && passesLabels(filters, "label", file.spec.Labels),
    );
}
