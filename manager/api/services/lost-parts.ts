/**
 * What a service loses when `stack deploy` replaces its spec. That command skips keys, files and
 * variables that `skep deploy` reads, so the same project can give it much less.
 */
import { findDifferences } from "../../../shared/differences.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { comparableSpec } from "../../../shared/model/comparable-spec.js";
import type { ConfigId, NetworkId, SecretId } from "../../../shared/model/ids.js";
import { networkName } from "../../../shared/model/network.js";
import { ROUTE_LABEL, routeAddress, routesOf } from "../../../shared/model/route.js";
import { SHIPPED_LABEL } from "../../../shared/model/secret.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import { BACKUP } from "../../../shared/model/settings/table/backup.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { parseStoreReference } from "../../../shared/model/stored-image.js";
import { settingOf } from "../../../shared/settings/core/find-setting.js";
import type { StoreView } from "../../store/core/view.js";
import { releasesOf } from "../../store/records/core/read-releases.js";
import type { AcceptedSpec } from "./core/service-changes.js";

/** The names of what a spec has, by kind. */
type Parts = Readonly<Record<string, readonly string[]>>;

/** A folder can ship a hundred files. */
const NAMES_SHOWN = 20;

/** @returns a warning for each kind of part */
export function lostParts(view: StoreView, before: Service, after: Service): string[] {
  const stack = before.frame.Labels?.[STACK_LABEL];
  if (stack === undefined) return [];
  const old = specOf(view, before);
  const next = specOf(view, after);
  const lost = missing(ownParts(view, old), ownParts(view, next));
  // In a stack that is always read in Docker's way, only an edit of its file removes the other parts.
  if (wasReadAsCompose(view, stack, old.template))
    lost.push(...missing(plainParts(view, old), plainParts(view, next)));
  return lost.map((part) => `${serviceName(before.frame)} loses its ${part}`);
}

/** Docker's command line drops `x-route` before it sends the spec, so the managers cannot know whether the file has it. */
export function lostRouteAdvice(before: Service, after: Service): string[] {
  const isOfStack = before.frame.Labels?.[STACK_LABEL] !== undefined;
  if (!isOfStack || routesOf(before.frame).length === 0 || routesOf(after.frame).length > 0)
    return [];
  return [
    `Visitors no longer reach ${serviceName(after.frame)}. \`docker stack deploy\` skips x-route: deploy the file with \`skep deploy\`, or write its routes as the label ${ROUTE_LABEL} under deploy.labels.`,
  ];
}

/** Clients up to 0.3.0 store no release, but only their `skep deploy` ships files. */
function wasReadAsCompose(view: StoreView, stack: string, template: TaskSpec): boolean {
  if (releasesOf(view, stack).at(-1)?.Source?.Dialect === "compose") return true;
  return filesOf(view, template).some(({ isShipped }) => isShipped);
}

function specOf(view: StoreView, { frame, id, revision }: Service): AcceptedSpec {
  return { frame, template: view.revision(id, revision)?.template ?? {} };
}

function missing(before: Parts, after: Parts): string[] {
  return Object.entries(before).flatMap(([kind, names]) => {
    const kept = new Set(after[kind]);
    const lost = [...new Set(names)].filter((name) => !kept.has(name));
    const more = lost.length > NAMES_SHOWN ? ` and ${lost.length - NAMES_SHOWN} more` : "";
    return lost.length === 0 ? [] : `${kind}: ${lost.slice(0, NAMES_SHOWN).join(", ")}${more}`;
  });
}

/** The parts that Docker does not know. */
function ownParts(view: StoreView, { frame, template }: AcceptedSpec): Parts {
  const { Image = "", Labels } = template.ContainerSpec ?? {};
  return {
    image: parseStoreReference(Image)
      ? ["the one that was built for the cluster or pushed to it"]
      : [],
    routes: routesOf(frame).map(routeAddress),
    "shipped files": filesOf(view, template).flatMap(({ isShipped, path }) =>
      isShipped ? path : [],
    ),
    settings: Object.keys({ ...frame.Labels, ...Labels }).flatMap(keyOfSetting),
  };
}

/** Routes are listed one by one, and backup policies have a warning of their own. */
function keyOfSetting(label: string): string[] {
  const { heading, key } = settingOf(label) ?? {};
  if (heading === undefined || heading.worksInDocker) return [];
  if (label === ROUTE_LABEL || heading.labelPrefix === BACKUP.labelPrefix) return [];
  return [key === undefined ? label : [heading.compose?.key ?? [], key].flat().join(".")];
}

function filesOf(view: StoreView, template: TaskSpec): { path: string; isShipped: boolean }[] {
  const { Configs = [], Secrets = [] } = template.ContainerSpec ?? {};
  return [
    ...Configs.map(({ ConfigID, File }) => [File, view.config(ConfigID as ConfigId)] as const),
    ...Secrets.map(({ File, SecretID }) => [File, view.secret(SecretID as SecretId)] as const),
  ].map(([file, stored]) => ({
    path: file?.Name ?? "",
    isShipped: stored?.spec.Labels?.[SHIPPED_LABEL] !== undefined,
  }));
}

function plainParts(view: StoreView, { frame, template }: AcceptedSpec): Parts {
  const { ContainerSpec = {}, Networks = [], Placement, ...task } = template;
  const { Configs: _c, Env = [], Labels, Mounts = [], Secrets: _s, ...container } = ContainerSpec;
  const { Condition = "any" } = task.RestartPolicy ?? {};
  // The platforms belong to the image.
  const others = comparableSpec({ ...task, ...container, ...Placement, Platforms: [] });
  return {
    // A read-only tmpfs only holds the files of a shipped folder.
    mounts: Mounts.filter(({ ReadOnly, Type }) => Type !== "tmpfs" || ReadOnly !== true).map(
      ({ Source, Target = "", Type = "" }) => `${Source || Type} at ${Target}`,
    ),
    "secrets and configs": filesOf(view, template)
      .filter(({ isShipped }) => !isShipped)
      .map(({ path }) => path),
    networks: Networks.map(({ Target = "" }) =>
      networkName(view.network(Target as NetworkId)?.spec ?? { Name: Target }),
    ),
    aliases: Networks.flatMap(({ Aliases = [] }) => Aliases),
    "published ports": (frame.EndpointSpec?.Ports ?? []).map(({ PublishedPort, TargetPort }) =>
      String(PublishedPort || TargetPort),
    ),
    // Only the names are listed, because values may be secret. An empty variable counts as lost: a value from `.env` becomes empty.
    variables: Env.map((entry) => /^([^=]*)=./s.exec(entry)?.[1]).filter(
      (name) => name !== undefined,
    ),
    labels: Object.keys({ ...frame.Labels, ...Labels }).filter(
      (label) => !label.startsWith("skep."),
    ),
    "update order": frame.UpdateConfig?.Order === "start-first" ? ["start-first"] : [],
    "restart condition": Condition === "any" ? [] : [Condition],
    fields: findDifferences({}, others).map(({ Path }) => Path),
  };
}
