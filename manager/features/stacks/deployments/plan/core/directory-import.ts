/** Checks that a deployment can copy a directory of a host into volumes, and finds that host and the services to stop. */
import type {
  DeploymentPlan,
  ImportedDirectory,
  PlannedImport,
  WantedRelease,
} from "../../../../../../shared/docker-api/deployment.js";
import type { ServiceStep } from "../../../../../../shared/docker-api/stack-plan.js";
import type { TaskSpec } from "../../../../../../shared/docker-api/task-spec.js";
import { canaryCount, canaryRevision } from "../../../../../../shared/model/canary.js";
import { type Node, nodeHostname } from "../../../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import {
  containsPath,
  hostDirectories,
  pathsOverlap,
} from "../../../../../../shared/model/volumes/host-directories.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import { DirectoryIndex } from "../../../../../scheduling/volumes/core/directories/directory-index.js";
import type { Change } from "../../../../../store/core/change.js";
import { checkReadableByManagers } from "../../../../../store/core/manager-formats.js";
import { servicesOf } from "../../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { checkHostPaths, checkNewVolume } from "../../../../volumes/api/core/host-paths.js";
import { reachableNode } from "../../../../volumes/operations/core/user-requests/volume-checks.js";
import { completeWantedSpec } from "./wanted-spec.js";

/** A leader that cannot read this format would start the services on empty volumes. */
const IMPORTS_FORMAT = 11;

/** @throws ClusterError */
export function planImport(
  view: StoreView,
  stack: string,
  wanted: WantedRelease,
): PlannedImport | undefined {
  const { Imports: Directories = [] } = wanted;
  const paths = Directories.map(({ Path }) => Path);
  const [path] = paths;
  if (path === undefined) return undefined;
  checkReadableByManagers(view, IMPORTS_FORMAT);
  checkHostPaths(paths);
  if (wanted.Detach === true) fail(`${path} cannot be converted with --detach`);
  for (const { Volume } of Directories) checkNewVolume(view, stack, Volume);
  const node = holderOf(view, path);
  const users = servicesOf(view, stack).filter((service) =>
    mountsImported(templateOf(view, service), Directories),
  );
  for (const user of users) checkUser(view, user, wanted, path);
  const Services = users.map(({ frame }) => serviceName(frame));
  const other = writersOf(view, path).find((name) => !Services.includes(name));
  if (other !== undefined)
    fail(`${other} writes to ${path} too, and would not get the volume: remove its mount first`);
  return { Directories, NodeID: node.id, Hostname: nodeHostname(node), Services };
}

/**
 * If anything fails after the copy, the stopped services start at once, whatever they depend on. That is safe only
 * for the versions that have run before.
 * @throws FailedPreconditionError
 */
export function checkKeepsVersions({
  Remove,
  Services,
}: Pick<DeploymentPlan, "Remove" | "Services">): void {
  const hasOtherVersion = ({ Differences = [], Do }: ServiceStep): boolean =>
    Do === "create" || Differences.some(({ Path }) => Path === "TaskTemplate.ContainerSpec.Image");
  const name = Remove[0]?.Name ?? Services.find(hasOtherVersion)?.Plan.Name;
  if (name !== undefined)
    fail(
      `the files have another version of ${name} than the cluster: run \`skep deploy\` first, and then convert the directory`,
    );
}

/** The report of the node after the copy, with which a dry run places the new tasks. */
export function reportAfterImport(view: StoreView, planned: PlannedImport): Change {
  const { description, id, status } = reachableNode(view, planned);
  const added = Object.fromEntries(planned.Directories.map(({ Volume }) => [Volume, ""]));
  const Volumes = { ...description?.Volumes, ...added };
  return { kind: "observe-node", nodeId: id, status, description: { ...description, Volumes } };
}

export function isImported(path: string, imports: readonly ImportedDirectory[]): boolean {
  return imports.some(({ Path }) => containsPath(Path, path));
}

function mountsImported(
  template: TaskSpec | undefined,
  imports: readonly ImportedDirectory[],
): boolean {
  return hostDirectories(template).some(({ path }) => isImported(path, imports));
}

function holderOf(view: StoreView, path: string): Node {
  const [first, ...others] = view
    .index(DirectoryIndex)
    .used.filter((used) => !used.isOnNetwork && pathsOverlap(used.path, path));
  if (first === undefined)
    fail(`${path} ties no service to a host, so Skep does not know which host has its data`);
  if (others.some(({ nodeId }) => nodeId !== first.nodeId))
    fail(
      `several hosts have data in ${path}, and Skep merges no files: see \`skep service relocate --help\``,
    );
  return reachableNode(view, { NodeID: first.nodeId, Hostname: first.hostname });
}

/** No task may stay on the directory, or the writes would go to two places. */
function checkUser(view: StoreView, user: Service, wanted: WantedRelease, path: string): void {
  const name = serviceName(user.frame);
  const spec = wanted.Services.find(({ Spec }) => Spec.Name === name)?.Spec;
  if (spec === undefined || mountsImported(spec.TaskTemplate, wanted.Imports ?? []))
    fail(
      `${name} mounts ${path}, and the files do not give it the volume: activate its profile, or remove the service`,
    );
  if (canaryRevision(user) !== undefined || canaryCount(completeWantedSpec(view, spec)) > 0)
    fail(
      `${name} has canaries, so its other tasks would stay on ${path}: deploy it without canaries first`,
    );
}

/** The names of the services of all stacks that stay with this directory, and write to it. */
function writersOf(view: StoreView, path: string): string[] {
  const index = view.index(DirectoryIndex);
  return index
    .services()
    .filter((service) =>
      index
        .dataDirectories({ service, slot: 1 }, service.revision)
        .some((directory) => directory.isWritten && pathsOverlap(directory.path, path)),
    )
    .map(({ frame }) => serviceName(frame));
}

function templateOf(view: StoreView, { id, revision }: Service): TaskSpec | undefined {
  return view.revision(id, revision)?.template;
}
