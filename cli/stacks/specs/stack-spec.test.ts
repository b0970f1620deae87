// Compares the objects of a stack with those that a Docker Swarm made of the same files.
import { expect, test } from "vitest";

import type { ContainerSpec } from "../../../shared/docker-api/container-spec.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import {
  describeStackCases,
  NEWER_FORMAT,
  readFile,
  RUNS_ONCE,
} from "../../../test/stacks/stack-cases.js";
import type { FileReference } from "../../flags/attachments.js";
import { requestedImage } from "./image-name.js";
import { type StackService, type StackSpec, stackSpec } from "./stack-spec.js";

interface Golden {
  readonly state?: {
    readonly services: Readonly<Record<string, { readonly Spec: ServiceSpec }>>;
    readonly networks: Readonly<Record<string, object>>;
    readonly secrets: Readonly<Record<string, { readonly Spec: object }>>;
    readonly configs: Readonly<Record<string, { readonly Spec: object }>>;
  };
}

describeStackCases("the objects of", (cases) => {
  const deployed = cases
    .filter(({ name }) => !NEWER_FORMAT.includes(name) && name !== RUNS_ONCE)
    .map((one) => ({ one, name: one.name, ...(JSON.parse(one.text("golden.json")) as Golden) }))
    .flatMap(({ state, ...rest }) => (state === undefined ? [] : [{ ...rest, state }]));

  test.each(deployed)("$name", ({ one, state }) => {
    const sources = { variables: new Map<string, string>(), readFile };
    const spec = stackSpec(one.stack, one.load(), sources);
    const services = spec.services.map((service) => [service.spec.Name ?? "", stored(service)]);
    expect(lean(Object.fromEntries(services))).toEqual(
      lean(mapValues(state.services, ({ Spec }) => sortedFiles(withoutJobUpdates(Spec)))),
    );
    expect(lean(networksOf(spec))).toEqual(
      lean(
        mapValues(state.networks, (network) => ({ ...network, IPAM: undefined, Scope: undefined })),
      ),
    );
    for (const section of ["secrets", "configs"] as const) {
      const found = spec[section].map((own) => [own.Name ?? "", { ...own, Data: undefined }]);
      expect(lean(Object.fromEntries(found))).toEqual(
        lean(mapValues(state[section], ({ Spec }) => ({ ...Spec, Data: undefined }))),
      );
    }
  });
});

/** As the daemon stores it; the names of secrets and configs stand for their ids. */
function stored({ spec, secrets, configs }: StackService): ServiceSpec {
  const container = spec.TaskTemplate?.ContainerSpec ?? {};
  // `docker stack` drops the addresses of ports.
  const { "skep.publish.address": _addresses, ...Labels } = spec.Labels ?? {};
  const reference = ({ name, file }: FileReference, kind: "Secret" | "Config"): object => ({
    File: file,
    [`${kind}ID`]: name,
    [`${kind}Name`]: name,
  });
  return sortedFiles(
    completeServiceSpec({
      ...spec,
      Labels,
      TaskTemplate: {
        ...spec.TaskTemplate,
        ContainerSpec: {
          ...container,
          Image: requestedImage(container.Image ?? ""),
          Secrets: secrets.map((one) => reference(one, "Secret")),
          Configs: configs.map((one) => reference(one, "Config")),
        },
      },
    }),
  );
}

/** The engine shows the defaults of updates for jobs too, which are never updated in place. */
function withoutJobUpdates(spec: ServiceSpec): ServiceSpec {
  const isJob = spec.Mode?.ReplicatedJob !== undefined || spec.Mode?.GlobalJob !== undefined;
  const { UpdateConfig: _, RollbackConfig: __, ...rest } = spec;
  return isJob ? rest : spec;
}

function sortedFiles(spec: ServiceSpec): ServiceSpec {
  const container: ContainerSpec = spec.TaskTemplate?.ContainerSpec ?? {};
  const byTarget = (
    a: { readonly File?: { readonly Name?: string } },
    b: { readonly File?: { readonly Name?: string } },
  ): number => ((a.File?.Name ?? "") < (b.File?.Name ?? "") ? -1 : 1);
  const sorted = {
    ...container,
    Secrets: (container.Secrets ?? []).toSorted(byTarget),
    Configs: (container.Configs ?? []).toSorted(byTarget),
  };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: sorted } };
}

function networksOf({ networks }: StackSpec): object {
  return Object.fromEntries(
    networks.created.map((network) => [network.Name ?? "", { ...network, IPAM: undefined }]),
  );
}

function mapValues<T>(values: Readonly<Record<string, T>>, change: (value: T) => unknown): object {
  return Object.fromEntries(Object.entries(values).map(([key, value]) => [key, change(value)]));
}

/** Without values that mean the same as an absent one. */
function lean(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 0 ? undefined : value.map(lean);
  if (value === null || value === false || value === 0 || value === "") return undefined;
  if (typeof value !== "object") return value;
  const entries = Object.entries(value)
    .map(([key, held]) => [key, key === "Mode" ? held : lean(held)] as const)
    .filter(([, held]) => held !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
