/** The files of an export: one per stack, one for services without a stack, configs and a script. */
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { IMAGE_LABEL, STACK_LABEL } from "../../../shared/model/stack.js";
import { STORE_HOST } from "../../../shared/model/stored-image.js";
import { UsageError } from "../../errors.js";
import { hasRunOnce } from "../../stacks/core/has-run-once.js";
import { requestedImage } from "../../stacks/specs/image-name.js";
import { scopedName } from "../../stacks/specs/stack-names.js";
import { withChosenSubnets } from "../chosen-subnets.js";
import type { ClusterObjects } from "../cluster-objects.js";
import { withHostPorts } from "../host-ports.js";
import { isWaiting } from "../import/hand-over-marks.js";
import { lostSettings } from "./lost-settings.js";
import { prepareScript } from "./prepare-script.js";
import { CONFIG_FOLDER, stackFile } from "./stack-file.js";

const SCRIPT = "prepare.sh";

export interface ExportOptions {
  /** The stacks to export. An empty list exports everything. */
  readonly stacks: readonly string[];
  /** With `kept`, images have the digest that runs now, instead of the tag alone. */
  readonly digests: "kept" | "removed";
}

export interface Export {
  /** The files, by path. */
  readonly files: ReadonlyMap<string, string | Uint8Array>;
  /** Stacks by file; undefined for services without a stack. */
  readonly stacks: ReadonlyMap<string, string | undefined>;
  /** `prepare.sh`, if it is needed. */
  readonly script: string | undefined;
  /** What the files cannot express: one line per setting. */
  readonly warnings: readonly string[];
}

/** @throws UsageError if a requested stack does not exist */
export function exportFiles(present: ClusterObjects, options: ExportOptions): Export {
  const cluster = { ...present, networks: present.networks.map(withChosenSubnets) };
  const groups = serviceGroups(cluster, options);
  const files = new Map<string, string | Uint8Array>();
  const stacks = new Map<string, string | undefined>();
  const warnings: string[] = [];
  const external = { networks: new Set<string>(), secrets: new Set<string>(), configs: new Set() };
  const defined = new Set<string>();
  for (const [stack, specs] of groups) {
    const name = stack ?? unusedName(groups);
    const written = stackFile(name, specs, cluster);
    const path = `${name}.yaml`;
    const lost = lostSettings(name, specs, written.text);
    const lines = [...lost].flatMap(([service, settings]) =>
      settings.map((setting) => `${service}: ${setting}`),
    );
    lines.push(...specs.flatMap(storedImage));
    warnings.push(...lines);
    files.set(path, `${header(stack, lines)}${written.text}`);
    stacks.set(path, stack);
    for (const { Spec: spec } of written.configs) defined.add(spec.Name ?? "");
    for (const network of written.external.networks) external.networks.add(network);
    for (const secret of written.external.secrets) external.secrets.add(secret);
    for (const config of written.external.configs) external.configs.add(config);
  }
  const configs = cluster.configs.filter(({ Spec: { Name: name = "" } }) =>
    external.configs.has(name),
  );
  for (const { Spec: spec } of cluster.configs) {
    const { Name: name = "", Data: data = "" } = spec;
    if (!external.configs.has(name) && !defined.has(name)) continue;
    files.set(`${CONFIG_FOLDER}/${name}`, Buffer.from(data, "base64"));
  }
  const script = prepareScript({
    networks: cluster.networks.filter(({ Name: name = "" }) => external.networks.has(name)),
    secrets: cluster.secrets.filter(({ Spec: { Name: name = "" } }) => external.secrets.has(name)),
    configs,
    nodes: cluster.nodes,
  });
  if (script !== undefined) files.set(SCRIPT, script);
  return { files, stacks, script: script && SCRIPT, warnings };
}

function storedImage({ Name = "", TaskTemplate }: ServiceSpec): string[] {
  const image = TaskTemplate?.ContainerSpec?.Image ?? "";
  if (!image.startsWith(`${STORE_HOST}/`)) return [];
  return [
    `${Name}: the image ${image}, which only this cluster has: push it to a registry, and name it in the file`,
  ];
}

type Groups = ReadonlyMap<string | undefined, readonly ServiceSpec[]>;

function serviceGroups(
  { services, tasks }: ClusterObjects,
  { stacks: selected, digests }: ExportOptions,
): Groups {
  const groups = new Map<string | undefined, ServiceSpec[]>();
  const ended = new Set(
    tasks.filter(({ Status }) => Status.State === "complete").map(({ ServiceID }) => ServiceID),
  );
  for (const { service, spec: deployed } of services) {
    const isOver =
      ended.has(service.ID) &&
      hasRunOnce(tasks.filter(({ ServiceID }) => ServiceID === service.ID));
    const spec = isOver ? withoutRepetition(deployed) : deployed;
    // A waiting service still runs in the Docker Swarm, where its replicas must not become 0.
    if (isWaiting(spec)) continue;
    const stack = stackOf(spec);
    if (selected.length > 0 && (stack === undefined || !selected.includes(stack))) continue;
    const exported = withHostPorts(digests === "kept" ? spec : withImageOfFile(spec));
    groups.getOrInsert(stack, []).push(exported);
  }
  const missing = selected.filter((stack) => !groups.has(stack));
  if (missing.length > 0) throw new UsageError(`no services in stack: ${missing.join(", ")}`);
  // The groups are sorted, so that the same cluster gives the same files.
  return new Map([...groups].toSorted(([a = "~"], [b = "~"]) => (a < b ? -1 : 1)));
}

/** Swarm would start a service that has run once again and again. */
function withoutRepetition(spec: ServiceSpec): ServiceSpec {
  const { Mode, TaskTemplate: task = {} } = spec;
  const { Condition = "any" } = task.RestartPolicy ?? {};
  if (Mode?.Replicated === undefined || Condition !== "any") return spec;
  const RestartPolicy = { ...task.RestartPolicy, Condition: "on-failure" as const };
  return { ...spec, TaskTemplate: { ...task, RestartPolicy } };
}

/** A service with another name than `docker stack` would give it belongs to no stack here. */
function stackOf({ Name: name = "", Labels: labels = {} }: ServiceSpec): string | undefined {
  const stack = labels[STACK_LABEL];
  return stack !== undefined && name.startsWith(scopedName(stack, "")) ? stack : undefined;
}

/** Uses the image name of the stack file that the service came from, if it still runs that image. */
function withImageOfFile(spec: ServiceSpec): ServiceSpec {
  const { TaskTemplate: task } = completeServiceSpec(spec);
  const running = (task.ContainerSpec?.Image ?? "").replace(/(?<=:[^/@]+)@.*$/, "");
  const named = spec.Labels?.[IMAGE_LABEL];
  const image = named !== undefined && requestedImage(named) === running ? named : running;
  return {
    ...spec,
    TaskTemplate: { ...task, ContainerSpec: { ...task.ContainerSpec, Image: image } },
  };
}

/** Finds a name for the file of services without a stack. */
function unusedName(groups: Groups): string {
  const wanted = "no-stack";
  return groups.has(wanted) ? `${wanted}-2` : wanted;
}

function header(stack: string | undefined, lost: readonly string[]): string {
  const lines = [
    ...(stack === undefined
      ? [
          "Services without a stack. `docker stack deploy` gives them one: `web` becomes `NAME_web`, and",
          "services on the same network find it as `web`, too.",
        ]
      : []),
    ...(lost.length === 0 ? [] : ["Not in this file, because a stack file cannot express it:"]),
    ...lost.map((line) => `  ${line}`),
  ];
  return lines.map((line) => `# ${line.replaceAll("\n", " ")}\n`).join("");
}
