/** What a loss does to the folders of hosts and to shares, which no record of a volume describes. */
import type { Mount } from "../../../shared/docker-api/mount.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import { isGlobal } from "../../../shared/model/service.js";
import { type Observation, someOf, staysDown, unchecked } from "../../../shared/model/verdict.js";
import { isLocalVolume } from "../../../shared/model/volumes/local-volumes.js";
import { isSharedMount } from "../../../shared/model/volumes/shared-volumes.js";
import { SHARE_FILES } from "./remedies.js";
import { isLostHost, type Scene } from "./scene.js";
import type { ServiceFacts } from "./service-facts.js";

/** Each host has its own of these, and a task expects no certain content in them. */
const OF_EVERY_HOST = [
  /^\/(?:dev|proc|sys|lib\/modules|usr\/share\/zoneinfo)(?:\/|$)/,
  /^(?:\/var)?\/run\/.*\.sock$/,
  /^\/etc\/(?:localtime|timezone|hostname|hosts|machine-id|os-release|resolv\.conf|passwd|group)$/,
  /^\/etc\/ssl\/certs(?:\/ca-certificates\.crt)?$/,
  /^(?:|\/tmp|\/var\/log|\/var\/lib\/docker(?:\/containers|\/volumes)?)$/,
];

/** For a service that loses a task. One that others stand in for needs no folder that it only reads. */
export function judgeFolders(
  { minimum, primary, service, template }: ServiceFacts,
  { needsStart }: { readonly needsStart: boolean },
): Observation | undefined {
  const isReplicated = minimum > 0 && primary !== undefined && !needsStart;
  if (isGlobal(service) || isReplicated) return undefined;
  const mounts = (template.ContainerSpec?.Mounts ?? []).filter(
    (one) => folderOf(one) !== undefined,
  );
  const written = mounts.filter(({ ReadOnly }) => ReadOnly !== true);
  const folders = someOf((written.length > 0 ? written : mounts).flatMap((m) => folderOf(m) ?? []));
  if (written.length > 0) {
    const reason = `it writes to ${folders} of its host, and other hosts may lack that or its files`;
    return unchecked("bind-mount", reason, SHARE_FILES);
  }
  if (mounts.length === 0 || !needsStart) return undefined;
  return unchecked(
    "bind-mount",
    `it reads ${folders} of its host, and other hosts may lack that`,
    `use a config, or a relative path, which \`skep deploy\` ships to every host (${docsCommand("stacks")})`,
  );
}

/** The loss of a file server also hits the tasks of other hosts. */
export function judgeShares(scene: Scene, { template }: ServiceFacts): Observation | undefined {
  for (const mount of (template.ContainerSpec?.Mounts ?? []).filter(isSharedMount)) {
    const { device = "", o = "" } = mount.VolumeOptions?.DriverConfig?.Options ?? {};
    const [, server] = /(?:^|,)addr=([^,]+)/.exec(o) ?? /^(?:\/\/)?([^/:]+)[/:]/.exec(device) ?? [];
    if (server !== undefined && isLostHost(scene, server))
      return staysDown("share", `${server} serves its volume ${mount.Source ?? ""}`, SHARE_FILES);
  }
  return undefined;
}

function folderOf(mount: Mount): string | undefined {
  if (isSharedMount(mount)) return undefined;
  const driver = mount.VolumeOptions?.DriverConfig ?? {};
  const device = isLocalVolume(driver) ? undefined : driver.Options?.["device"];
  const path = (mount.Type ?? "bind") === "bind" ? mount.Source : device;
  if (path?.startsWith("/") !== true) return undefined;
  return OF_EVERY_HOST.some((one) => one.test(path.replace(/\/$/, ""))) ? undefined : path;
}
