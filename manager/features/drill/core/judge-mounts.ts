/** Judges the mounts that no record of a volume describes: the folders of hosts, and network shares. */
import type { Mount } from "../../../../shared/docker-api/mount.js";
import { docsCommand } from "../../../../shared/model/docs-command.js";
import { isGlobal } from "../../../../shared/model/service.js";
import {
  type Observation,
  someOf,
  staysDown,
  unchecked,
} from "../../../../shared/model/verdict.js";
import { directoryOf } from "../../../../shared/model/volumes/host-directories.js";
import { isSharedMount } from "../../../../shared/model/volumes/shared-volumes.js";
import { SHARE_FILES } from "./remedies.js";
import type { ServiceFacts } from "./service-facts.js";
import { isLostHost, type SimulatedLoss } from "./simulated-loss.js";

/**
 * Judges the bind mounts of a service that loses a task. Folders that it only reads matter only if a new
 * task must start.
 */
export function judgeFolders(
  { minimum, primary, service, template }: ServiceFacts,
  { needsStart }: { readonly needsStart: boolean },
): Observation | undefined {
  const isReplicated = minimum > 0 && primary !== undefined && !needsStart;
  if (isGlobal(service) || isReplicated) return undefined;
  const mounts = (template.ContainerSpec?.Mounts ?? []).filter(
    (mount) => directoryOf(mount) !== undefined,
  );
  const written = mounts.filter(({ ReadOnly }) => ReadOnly !== true);
  const affected = written.length > 0 ? written : mounts;
  const folders = someOf(affected.map(directoryOf).filter((folder) => folder !== undefined));
  if (written.length > 0) {
    const reason = `it writes to ${folders} of its host, and other hosts may lack that or its files`;
    return unchecked("bind-mount", reason, SHARE_FILES);
  }
  if (mounts.length === 0 || !needsStart) return undefined;
  return unchecked(
    "bind-mount",
    `it reads ${folders} of its host, and other hosts may lack that`,
    `use a config, or a relative path, which \`skep deploy\` ships to every host (${docsCommand("deploy-details")})`,
  );
}

/** The loss of a file server also hits the tasks of other hosts. */
export function judgeShares(
  loss: SimulatedLoss,
  { template }: ServiceFacts,
): Observation | undefined {
  for (const mount of (template.ContainerSpec?.Mounts ?? []).filter(isSharedMount)) {
    const server = serverOfShare(mount);
    if (server !== undefined && isLostHost(loss, server))
      return staysDown("share", `${server} serves its volume ${mount.Source ?? ""}`, SHARE_FILES);
  }
  return undefined;
}

/** NFS names its server in the option `addr`. A device names it as `//SERVER/share` or `SERVER:/path`. */
function serverOfShare(mount: Mount): string | undefined {
  const { device = "", o: options = "" } = mount.VolumeOptions?.DriverConfig?.Options ?? {};
  const match = /(?:^|,)addr=([^,]+)/.exec(options) ?? /^(?:\/\/)?([^/:]+)[/:]/.exec(device);
  return match?.[1];
}
