/** Chooses the cgroup that contains all tasks of a host, or says why the host cannot have one. */

export const CONTROLLERS = ["memory", "cpu", "pids"] as const;
export type Controller = (typeof CONTROLLERS)[number];

export interface GroupLocation {
  readonly driver: "cgroupfs" | "systemd";
  /** The group's path from the root of the hierarchy. */
  readonly path: string;
  /** The engine's `CgroupParent`. For systemd, it is the name of a slice. */
  readonly name: string;
}

export interface LocationInput {
  /** The value of `--task-cgroup`: `auto`, `off` or a path. */
  readonly choice: string;
  readonly engineDriver: string | undefined;
  readonly isRootless: boolean;
  readonly controllers: readonly Controller[];
  /** The cgroups of `skepd`, one for each hierarchy. */
  readonly ownPaths: readonly string[];
}

export interface LocatedGroup {
  readonly location?: GroupLocation;
  /**
   * Why the host is not protected. If there is a location too, this names the controllers that are
   * absent.
   */
  readonly missing?: string;
}

export function locateGroup(input: LocationInput): LocatedGroup {
  const { choice, controllers, engineDriver: driver, ownPaths } = input;
  if (choice === "off") return { missing: "skepd runs with --task-cgroup off" };
  if (input.isRootless) return { missing: "skepd or Docker does not run as root" };
  // A daemon that was started by hand, as for a trial, must not change the machine.
  if (choice === "auto" && !ownPaths.some((own) => own.endsWith("/skepd.service")))
    return { missing: "skepd runs neither as skepd.service nor with --task-cgroup" };
  if (driver !== "cgroupfs" && driver !== "systemd") return { missing: "Docker uses no cgroups" };

  const defaultPath = driver === "systemd" ? "/skep.slice" : "/skep";
  const path = choice === "auto" ? defaultPath : choice;
  if (driver === "systemd" && !/^\/\w+\.slice$/.test(path))
    return { missing: "Docker's systemd driver needs a --task-cgroup such as /tasks.slice" };
  if (ownPaths.some((own) => isWithin(own, path)))
    return { missing: `the cgroup ${path} contains skepd itself` };

  const location = { driver, path, name: driver === "systemd" ? path.slice(1) : path } as const;
  const absent = CONTROLLERS.filter((controller) => !controllers.includes(controller));
  if (absent.length === 0) return { location };
  const missing = `the kernel offers no cgroup controller for ${absent.join(", ")}`;
  return controllers.length === 0 ? { missing } : { location, missing };
}

export function isWithin(path: string, group: string): boolean {
  return `${path}/`.startsWith(`${group}/`);
}

/** Lists the cgroups above `path`, beginning with the root. */
export function ancestorsOf(path: string): string[] {
  const names = path.split("/").slice(1);
  return names.map((_, depth) => `/${names.slice(0, depth).join("/")}`);
}
