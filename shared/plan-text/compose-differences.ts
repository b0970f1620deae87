/** Rewrites the differences between two specs with the keys, the units and the short syntax of a Compose file. */
import { GIB, KIB, MIB } from "../core/bytes.js";
import { goDuration } from "../core/time.js";
import { findDifferences } from "../differences.js";
import type { EndpointPortConfig } from "../docker-api/endpoint.js";
import type { Mount } from "../docker-api/mount.js";
import type { Difference } from "../docker-api/stack-plan.js";
import type { NetworkAttachmentConfig } from "../docker-api/task-spec.js";
import { DEFAULT_ORDER_LABEL } from "../model/default-order.js";
import { NANO_CPUS_PER_CPU } from "../model/resources.js";
import { ROUTE_LABEL } from "../model/route.js";
import { MARKS } from "../model/settings/marks.js";
import { IMAGE_LABEL, STACK_LABEL } from "../model/stack.js";
import { type ComposeKey, composeKeyOf, CONTAINER } from "../settings/core/compose-keys.js";

export const FORCE_UPDATE = "TaskTemplate.ForceUpdate";
const MOUNTS = `${CONTAINER}.Mounts`;
const ROUTES = `Labels.${ROUTE_LABEL}`;

const SET_BY_SKEP: ReadonlySet<string> = new Set([
  FORCE_UPDATE,
  "TaskTemplate.Placement.Platforms",
  `${CONTAINER}.Configs.ConfigID`,
  `${CONTAINER}.Secrets.SecretID`,
  `${MOUNTS}.VolumeOptions.Labels.${STACK_LABEL}`,
  ...[...MARKS.service, IMAGE_LABEL, STACK_LABEL].map((label) => `Labels.${label}`),
  ...[...MARKS.container, STACK_LABEL].map((label) => `${CONTAINER}.Labels.${label}`),
]);

const BYTE_UNITS = [
  ["G", GIB],
  ["M", MIB],
  ["K", KIB],
] as const;

/** Leaves out what merely follows from another change. */
export function withoutConsequences(all: readonly Difference[]): Difference[] {
  const followsDefault = changesDefaultOrder(all);
  const isOrder = (path: string): boolean => /^(?:Update|Rollback)Config\.Order$/.test(path);
  return all.filter(({ Path }) => !SET_BY_SKEP.has(Path) && !(followsDefault && isOrder(Path)));
}

/** The default order depends on whether the service has routes and volumes. */
function changesDefaultOrder(all: readonly Difference[]): boolean {
  const addedOrRemoved = all
    .filter(({ After, Before }) => After === undefined || Before === undefined)
    .map(({ Path }) => Path);
  if (!addedOrRemoved.includes(`Labels.${DEFAULT_ORDER_LABEL}`)) return false;
  return addedOrRemoved.includes(ROUTES) || addedOrRemoved.includes(MOUNTS);
}

/** The result is sorted by key, and has the entries of lists as values. */
export function composeDifferences(all: readonly Difference[]): Difference[] {
  const variables = new Map<string, Difference>();
  const others: Difference[] = [];
  for (const difference of all.flatMap(splitRoutes)) {
    if (difference.Path !== `${CONTAINER}.Env`) {
      others.push(composeDifference(difference));
      continue;
    }
    const [name = "", value = ""] = (difference.Entry ?? "").split(/=(.*)/s);
    const side = entryAs(difference, `environment.${name}`, value);
    variables.set(name, { ...variables.get(name), ...side });
  }
  return [...variables.values(), ...others].sort((a, b) => a.Path.localeCompare(b.Path, "en"));
}

/** One label has all routes of a service, of which few change. */
function splitRoutes(difference: Difference): Difference[] {
  if (difference.Path !== ROUTES) return [difference];
  const asList = (label = ""): object => ({ [ROUTES]: label.match(/\S+/g) ?? [] });
  return findDifferences(asList(difference.Before), asList(difference.After));
}

function composeDifference(difference: Difference): Difference {
  const { Entry, Path } = difference;
  // A manager of a later release may know more fields.
  const { key, showsZero, unit } = composeKeyOf(Path) ?? { key: Path };
  if (Entry !== undefined) return entryAs(difference, key, entryText(Path, Entry));
  const absent = showsZero ? "0" : undefined;
  const { After = absent, Before = absent } = difference;
  return {
    Path: key,
    ...(Before !== undefined && { Before: valueText(Before, unit) }),
    ...(After !== undefined && { After: valueText(After, unit) }),
  };
}

function entryAs({ After }: Difference, key: string, text: string): Difference {
  return After === undefined ? { Path: key, Before: text } : { Path: key, After: text };
}

function entryText(path: string, entry: string): string {
  if (path === `${CONTAINER}.Hosts`) return entry.replace(/^(\S+) (.*)$/, "$2:$1");
  if (
    !/\b(?:Configs|GenericResources|Mounts|Networks|Ports|Preferences|Secrets|Ulimits)$/.test(path)
  )
    return entry;
  const { short, rest } = shortSyntax(path, JSON.parse(entry) as object);
  const options = withoutConsequences(findDifferences({}, { [path]: rest }))
    .map(composeDifference)
    .map(({ After = "", Path }) => `${Path}: ${After}`);
  return options.length === 0 ? short : `${short} { ${options.join(", ")} }`.trimStart();
}

/** `rest` has the fields that the short syntax cannot express. */
function shortSyntax(path: string, entry: object): { short: string; rest: object } {
  if (path === MOUNTS) {
    const { ReadOnly, Source, Target, Type = "volume", ...rest }: Mount = entry;
    const mode = ReadOnly === true ? "ro" : "";
    const short = [Source, Target, mode].filter(Boolean).join(":");
    return { short, rest: Type === "volume" || Type === "bind" ? rest : { Type, ...rest } };
  }
  if (path === "EndpointSpec.Ports") {
    const {
      Protocol = "tcp",
      PublishedPort,
      PublishMode,
      TargetPort,
      ...rest
    }: EndpointPortConfig = entry;
    const ports = [PublishedPort, TargetPort].filter(Boolean).join(":");
    const short = Protocol === "tcp" ? ports : `${ports}/${Protocol}`;
    return { short, rest: PublishMode === "host" ? { PublishMode, ...rest } : rest };
  }
  if (path.endsWith("Networks")) {
    const { Aliases = [], Target = "", ...rest }: NetworkAttachmentConfig = entry;
    // Every service has its own name as an alias.
    const aliases = Aliases.length > 1 && { Aliases: `[${Aliases.join(", ")}]` };
    return { short: Target, rest: { ...aliases, ...rest } };
  }
  return { short: "", rest: entry };
}

function valueText(text: string, unit: ComposeKey["unit"]): string {
  const amount = Number(text);
  switch (unit) {
    case undefined:
      return text;
    case "duration":
      return goDuration(amount)
        .replace(/(?<=m)0s$/, "")
        .replace(/(?<=h)0m$/, "");
    case "cpus":
      return String(amount / NANO_CPUS_PER_CPU);
    case "octal":
      return `0${amount.toString(8)}`;
    case "bytes": {
      const [suffix, size] = BYTE_UNITS.find(([, bytes]) => amount % bytes === 0) ?? ["", 1];
      return `${amount / size}${suffix}`;
    }
  }
}
