/** What a change of services means for the standbys of their volumes. It reads the specs, because new volumes have no records. */
import { shellWord } from "../../../../../shared/core/shell-word.js";
import type { PlannedStandbys } from "../../../../../shared/docker-api/stack-plan.js";
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import { isDown, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import { standbyNotice } from "../../../../../shared/model/standby/plan-words.js";
import { standbyPolicyOf } from "../../../../../shared/model/standby/standby-policy.js";
import { isPlaced } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import { someOf } from "../../../../../shared/model/verdict.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { AnsweredRequest } from "../../../../api/core/service-rules.js";
import {
  anonymousTie,
  describeTie,
  directoryTies,
  type HostTie,
} from "../../../../scheduling/volumes/core/directories/host-ties.js";
import { volumesNamed } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { isPooled } from "../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { sourcesOf } from "../../../../scheduling/volumes/core/model/mounts.js";
import {
  currentCopy,
  currentNode,
  hasStandby,
} from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { poolRefusal } from "../../operations/core/nodes/pool-fit.js";
import { roomRefusal } from "../../operations/core/nodes/service-fit.js";
import { isNeededForQuorum } from "../../operations/core/standbys/choose-standby.js";
import { minimumRefusal } from "../../operations/core/standbys/convert.js";

/** How many hosts a warning describes. */
const HOSTS_SHOWN = 3;

export interface StandbyChange {
  /** All services of the cluster before the change. */
  readonly before: readonly Service[];
  /** The services that the change is about, as they are after it. */
  readonly changed: readonly Service[];
}

export interface StandbyPlan {
  /** Undefined if no volume gains a standby. It leaves out those that wait for a lost host. */
  readonly gained: PlannedStandbys | undefined;
  readonly warnings: readonly string[];
}

/** Volumes that have a standby together, and the services that connect them. */
interface StandbyGroup {
  readonly names: readonly string[];
  readonly services: readonly Service[];
}

/** @param view the state after the change */
export function planStandbys(view: StoreView, { before, changed }: StandbyChange): StandbyPlan {
  const mounted = new Set(changed.flatMap((service) => sourcesOf(view, service)));
  if (mounted.size === 0) return { gained: undefined, warnings: [] };
  const former = new Set(standbyGroups(view, before).flatMap(({ names }) => names));
  const groups = standbyGroups(view, view.services()).filter(({ names }) =>
    names.some((name) => mounted.has(name)),
  );
  const present = groups.flatMap(({ names }) => names);
  const withOptions = present.filter((name) => volumesNamed(view, name).some(hasDriverOptions));
  const gained = present.filter((name) => !former.has(name) && !withOptions.includes(name));
  const lost = [...mounted].filter((name) => former.has(name) && !present.includes(name));
  const obstacles = groups.flatMap((group) => obstaclesOf(view, group));
  const promised = gained.filter((name) => !waitsForHost(view, name));
  const warnings = [
    ...lost.map((name) => `volume "${name}" loses its standby, and waits for its host again.`),
    ...withOptions.map(
      (name) => `volume "${name}" gets no standby, because it was created with driver options.`,
    ),
    ...present.flatMap((name) => ofLostHosts(view, name)),
    ...obstacles,
    ...(gained.length === 0 ? [] : caveats(view, changed, groups, obstacles)),
    ...groups
      .filter(({ names }) => names.some((name) => gained.includes(name)))
      .flatMap((group) => quorumCaveats(view, group)),
  ];
  return {
    gained: promised.length === 0 ? undefined : describeGain(view, promised, groups),
    warnings: [...new Set(warnings)],
  };
}

/** The plan of a stack says the same once for all of its services. */
export function standbyWarnings(view: StoreView, { after, before }: AnsweredRequest): string[] {
  if (sourcesOf(view, after).length === 0) return [];
  const others = view.services().filter(({ id }) => id !== after.id);
  const change = { before: before ? [...others, before] : others, changed: [after] };
  const { gained, warnings } = planStandbys(view, change);
  return [...(gained ? [standbyNotice(gained)] : []), ...warnings];
}

function standbyGroups(view: StoreView, services: readonly Service[]): StandbyGroup[] {
  const sources = new Map(services.map((service) => [service, sourcesOf(view, service)]));
  const remaining = new Set(services.filter((service) => sources.get(service)?.length));
  const groups: StandbyGroup[] = [];
  for (const first of remaining) {
    const own = sources.get(first) ?? [];
    if (!own.some((source) => standbyPolicyOf(first.frame.Labels, source))) continue;
    remaining.delete(first);
    const members = [first];
    const names = new Set(own);
    for (const name of names) {
      // A name with the service's name as a placeholder is another volume for each service.
      if (name.includes(".Service.Name")) continue;
      for (const user of [...remaining].filter((other) => sources.get(other)?.includes(name))) {
        remaining.delete(user);
        members.push(user);
        for (const source of sources.get(user) ?? []) names.add(source);
      }
    }
    groups.push({ names: [...names].sort(), services: members });
  }
  return groups;
}

function describeGain(
  view: StoreView,
  gained: readonly string[],
  groups: readonly StandbyGroup[],
): PlannedStandbys {
  const services = groups.flatMap((group) => group.services);
  const isAsked = (name: string): boolean =>
    services.some(({ frame }) => standbyPolicyOf(frame.Labels, name));
  const converted = gained.filter((name) =>
    volumesNamed(view, name).some((volume) => isPlain(view, volume)),
  );
  const stopped = services.filter((service) =>
    sourcesOf(view, service).some((source) => converted.includes(source)),
  );
  return {
    Volumes: gained.toSorted(),
    ByGroup: gained.filter((name) => !isAsked(name)).sort(),
    Converted: converted.sort(),
    Stopped: stopped.map(({ frame }) => serviceName(frame)).sort(),
  };
}

function hasDriverOptions({ options }: Volume): boolean {
  return Object.keys(options.driver).length > 0;
}

/** The node of a volume that has no standby, if that node is down. */
function lostHostOf(view: StoreView, volume: Volume): Node | undefined {
  const node = currentNode(view, volume);
  return isDown(node) && !hasStandby(view, volume) ? node : undefined;
}

function waitsForHost(view: StoreView, name: string): boolean {
  const volumes = volumesNamed(view, name);
  return volumes.length > 0 && volumes.every((volume) => lostHostOf(view, volume) !== undefined);
}

function ofLostHosts(view: StoreView, name: string): string[] {
  return volumesNamed(view, name).flatMap((volume) => {
    const node = lostHostOf(view, volume);
    if (node === undefined) return [];
    const stop = isPlain(view, volume) ? ", which stops them once, briefly" : "";
    return `volume "${volume.key}" has no standby, and is on ${nodeHostname(node)}, which is down. Its services wait for that host. Skep makes the standby when the host is back${stop}.`;
  });
}

/** The sentence begins with its separator. */
function adviseConversion({ kind, paths }: HostTie): string {
  if (kind !== "directory") return "";
  const commands = paths.map((path) => `\`skep volume convert ${shellWord(path)}\``);
  return ` To give the data a volume, run ${commands.join(" and ")}.`;
}

/** What keeps the group from starting on another host. Each plan repeats these. */
function obstaclesOf(view: StoreView, group: StandbyGroup): string[] {
  const reason = hostObstacle(view, group);
  const ofHosts = `no standby of ${someOf(group.names)} can be made for now, because ${reason ?? ""}.`;
  const ofServices = group.services.flatMap((service) => {
    const name = serviceName(service.frame);
    const [tie] = directoryTies(view, { service, slot: 1 }, service.revision);
    if (tie !== undefined)
      return `${name} cannot start on a standby, because it also needs the ${describeTie(tie)} of ${tie.hostname}. Mount these files read-only if every host has them.${adviseConversion(tie)}`;
    const { RestartPolicy } = view.revision(service.id, service.revision)?.template ?? {};
    if (RestartPolicy?.Condition !== "none" || isJob(service.frame)) return [];
    // A takeover asks only for the tasks that should run.
    const tasks = view.tasksOfService(service.id);
    if (tasks.length > 0 && !tasks.some(({ desired }) => shouldRun(desired))) return [];
    return `${name} cannot start on a standby until it has finished, because its restart policy never restarts it.`;
  });
  return [...(reason === undefined ? [] : [ofHosts]), ...ofServices, ...ofMinimums(view, group)];
}

function ofMinimums(view: StoreView, { names }: StandbyGroup): string[] {
  return names.flatMap((name) => {
    const reason = volumesNamed(view, name)
      .filter((volume) => isPlain(view, volume))
      .map((volume) => minimumRefusal(view, [volume]))
      .find((refusal) => refusal !== undefined);
    return reason === undefined ? [] : `volume "${name}" gets no standby for now: ${reason}.`;
  });
}

function isPlain(view: StoreView, volume: Volume): boolean {
  const copy = currentCopy(volume);
  return copy !== undefined && !isPooled(view, copy);
}

function hostObstacle(view: StoreView, group: StandbyGroup): string | undefined {
  const volumes = group.names.flatMap((name) => volumesNamed(view, name));
  // Replicas each have a primary and a standby of their own, which the problems cover.
  const isSingle = volumes.length <= group.names.length;
  const primary = isSingle ? primaryOf(view, group, volumes) : undefined;
  const unusable = primary && poolRefusal(primary);
  if (unusable !== undefined) return unusable;
  const reasons = upNodes(view)
    .filter((node) => node !== primary)
    .map(
      (node) =>
        poolRefusal(node) ??
        constraintRefusal(view, group, node) ??
        (isSingle ? roomRefusal(view, volumes, node) : undefined),
    );
  const fitting = reasons.filter((reason) => reason === undefined).length;
  if (fitting >= (primary === undefined ? 2 : 1)) return undefined;
  const shown = reasons.filter((reason) => reason !== undefined).slice(0, HOSTS_SHOWN);
  return shown.length === 0
    ? "the cluster has no second host that is up"
    : `no second host fits: ${shown.join("; ")}`;
}

function primaryOf(
  view: StoreView,
  { services }: StandbyGroup,
  volumes: readonly Volume[],
): Node | undefined {
  const task = services
    .flatMap(({ id }) => view.tasksOfService(id))
    .find((other) => isPlaced(other) && shouldRun(other.desired));
  const ofTask = task?.nodeId && view.node(task.nodeId);
  return volumes.map((volume) => currentNode(view, volume)).find(Boolean) ?? ofTask;
}

function constraintRefusal(
  view: StoreView,
  { services }: StandbyGroup,
  node: Node,
): string | undefined {
  const excluding = services.find(({ id, revision }) => {
    const { Constraints = [] } = view.revision(id, revision)?.template.Placement ?? {};
    return !matchesNode(parseConstraints(Constraints), node);
  });
  return (
    excluding &&
    `the constraints of ${serviceName(excluding.frame)} exclude node ${nodeHostname(node)}`
  );
}

/** What a user should know once, when the standbys begin. */
function caveats(
  view: StoreView,
  changed: readonly Service[],
  groups: readonly StandbyGroup[],
  obstacles: readonly string[],
): string[] {
  const unable = upNodes(view)
    .map(poolRefusal)
    .filter((reason) => reason !== undefined)
    .filter((reason) => !obstacles.some((obstacle) => obstacle.includes(reason)));
  const more = unable.length > HOSTS_SHOWN ? `; and ${unable.length - HOSTS_SHOWN} more` : "";
  const ofHosts = `not every host can keep a standby: ${unable.slice(0, HOSTS_SHOWN).join("; ")}${more}.`;
  const covered = new Set(groups.flatMap(({ services }) => services.map(({ id }) => id)));
  const ties = changed.flatMap((service) => {
    const name = serviceName(service.frame);
    const user = { service, slot: 1 };
    const anonymous = anonymousTie(view, user, service.revision);
    if (covered.has(service.id))
      return anonymous === undefined
        ? []
        : `${name} starts on a standby without the data in its ${describeTie(anonymous)}. If that data matters, give it a named volume.`;
    const [tie = anonymous] = directoryTies(view, user, service.revision);
    if (tie === undefined) return [];
    return `${name} still waits for ${tie.hostname} if that host is lost, because only named volumes have a standby, and not its ${describeTie(tie)}.${adviseConversion(tie)}`;
  });
  return unable.length === 0 ? ties : [ofHosts, ...ties];
}

/** With fewer than three managers, the loss of one ends both takeovers and the leader's renewals. */
function quorumCaveats(view: StoreView, group: StandbyGroup): string[] {
  if (hostObstacle(view, group) !== undefined) return [];
  const volumes = group.names.flatMap((name) => volumesNamed(view, name));
  const primary =
    volumes.length <= group.names.length ? primaryOf(view, group, volumes) : undefined;
  const hosts = upNodes(view).filter(
    (node) => (poolRefusal(node) ?? constraintRefusal(view, group, node)) === undefined,
  );
  const needed = hosts.filter((node) => isNeededForQuorum(view, node));
  const spare = hosts.filter((node) => node !== primary && !needed.includes(node));
  const names = (nodes: readonly Node[]): string => nodes.map(nodeHostname).join(" or ");
  const primaries = needed.filter((node) => primary === undefined || node === primary);
  const standbys = needed.filter((node) => node !== primary);
  const warnings: string[] = [];
  if (primaries.length > 0)
    warnings.push(
      `no standby takes over from ${names(primaries)}, because the managers have no quorum without that host. Use three managers.`,
    );
  if (standbys.length > 0 && spare.length < (primary === undefined ? 2 : 1))
    warnings.push(
      `with the standby on ${names(standbys)}, the loss of that host or of its skepd also cuts off the services of ${someOf(group.names)}, because the managers have no quorum without it. Add a host, or use three managers.`,
    );
  return warnings;
}

function upNodes(view: StoreView): Node[] {
  const nodes = view.nodes().filter((node) => !isDown(node));
  return nodes.sort((a, b) => (nodeHostname(a) < nodeHostname(b) ? -1 : 1));
}
