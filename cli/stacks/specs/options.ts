/** The keys of a service that only `skep deploy` applies, as container options. */
import { posix } from "node:path";

import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { GPU, isCdiName } from "../../../shared/model/cdi-devices.js";
import type { ContainerOptions } from "../../../shared/model/container-options.js";
import { formatSettingEntry } from "../../../shared/model/volumes/directory-volumes.js";
import { plainOptions, withOptions, withSeccompProfile } from "../../flags/container-options.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeService } from "../schema/service.js";
import type { ServiceVolume } from "../schema/volumes.js";

/** The `count` of a request that is for all devices, as in Docker's API. */
const ALL_DEVICES = -1;

/** @throws ComposeFileError, BadValueError */
export function withComposeOptions(
  task: TaskSpec,
  service: ComposeService,
  readText: (path: string) => string,
): TaskSpec {
  const { devices = [], gpus } = requestedDevices(service);
  return withOptions(task, {
    ...plainOptions(service, "key"),
    gpus,
    tmpfs: service.tmpfs,
    devices: ifAny([...(service.devices ?? []), ...devices]),
    pull: pullOf(service),
    "security-opt": service.security_opt?.map((option) => withSeccompProfile(option, readText)),
    settings: ifAny(service.volumes?.flatMap(settingTargets)),
    selinux: ifAny(
      service.volumes
        ?.filter(({ bind }) => bind?.selinux !== undefined)
        .map(({ bind, target = "" }) => `${target}:${bind?.selinux ?? ""}`),
    ),
  });
}

function settingTargets({ settings, target = "" }: ServiceVolume): string[] {
  if (settings === undefined) return [];
  const files = settings.paths.map((path) =>
    formatSettingEntry({
      target: posix.join(target, path),
      isKept: settings.untracked.includes(path),
    }),
  );
  return [...new Set([target, ...files])];
}

/** An empty list would remove an option that the file gives as a label. */
function ifAny(values: string[] = []): string[] | undefined {
  return values.length === 0 ? undefined : values;
}

/**
 * Turns `pull_policy` into a container option. Policies such as `daily` need none, because each
 * deployment looks for a newer image. A built image gets none, because nodes must always fetch it.
 */
function pullOf(service: ComposeService): string | undefined {
  if ("build" in service) return undefined;
  const policy = service.pull_policy?.replace("if_not_present", "missing") ?? "";
  return ["always", "missing", "never"].includes(policy) ? policy : undefined;
}

function requestedDevices({
  deploy,
  gpus = [],
}: ComposeService): Pick<ContainerOptions, "devices" | "gpus"> {
  const requests = [
    ...gpus.map((request) => ({ ...request, capabilities: [GPU] })),
    ...(deploy?.resources?.reservations?.devices ?? []),
  ];
  const devices: string[] = [];
  const counts: number[] = [];
  for (const { capabilities = [], count, device_ids: ids = [], driver } of requests) {
    if (count !== undefined && ids.length > 0)
      throw new ComposeFileError("a request for devices has either count or device_ids");
    const isGpu = driver === "nvidia" || capabilities.includes(GPU);
    // As in Docker's engine, a request without a driver means Nvidia's driver.
    const names = ids.map((id) =>
      isGpu && !isCdiName(id) ? `${driver ?? "nvidia"}.com/${GPU}=${id}` : id,
    );
    if (!names.every(isCdiName) || (!isGpu && ids.length === 0))
      throw new ComposeFileError(
        "a request for devices needs the capability gpu, or CDI names such as vendor.com/class=name as device_ids",
      );
    devices.push(...names);
    if (ids.length === 0) counts.push(count ?? ALL_DEVICES);
  }
  if (counts.includes(ALL_DEVICES)) return { devices, gpus: "all" };
  const total = counts.reduce((sum, count) => sum + count, 0);
  return { devices, gpus: total > 0 ? String(total) : undefined };
}
