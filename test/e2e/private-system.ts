/**
 * A Debian system with systemd as its first process, for tests of packages and units. It has this
 * machine's files, and its changes stay in memory, unless it boots a disk. All its processes and
 * mounts end with it.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

import { ensureImage } from "../../deploy/provision/image.mjs";
import { type CommandLine, commandLine } from "../setup/command-line.js";
import { eventually } from "./eventually.js";

const SYSTEMD = "/lib/systemd/systemd";

/** Arguments: the path of `cgroup.procs` of a new group, and a command. */
const IN_NAMESPACES = `echo $$ >"$1"
shift
exec setpriv --pdeathsig KILL unshare --mount --pid --net --uts --ipc --cgroup --fork --kill-child "$@"`;

const MOUNT_KERNEL_FILES = `mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t tmpfs tmpfs sys/fs/cgroup
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero full random urandom tty; do
  touch "dev/$name"
  mount --bind "/dev/$name" "dev/$name"
done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
mount -t tmpfs tmpfs dev/shm
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
mount -t tmpfs -o mode=755 tmpfs run`;

const CHANGE_ROOT = `mkdir run/old
pivot_root . run/old
hash -r
umount --lazy /run/old`;

/** Arguments: an empty folder, a folder to show at /mnt. */
const BOOT_OWN_FILES = `folder=$1 share=$2
mount --make-rprivate /
mount -t tmpfs tmpfs "$folder"
mkdir "$folder/changes" "$folder/work" "$folder/root"
mount -t overlay overlay \\
  -o "lowerdir=/,upperdir=$folder/changes,workdir=$folder/work" "$folder/root"
cd "$folder/root"
mount --bind "$share" mnt
${MOUNT_KERNEL_FILES}
mount -t tmpfs tmpfs tmp
# Not the services of this machine: only what its own units need.
rm -f usr/sbin/policy-rc.d var/lib/man-db/auto-update
echo private > etc/hostname
echo "[Unit]" > etc/systemd/system/private.target
ip link set lo up
mkdir run/changes
mount --bind "$folder/changes" run/changes
${CHANGE_ROOT}
exec env -i container=private PATH=/usr/sbin:/usr/bin:/sbin:/bin \\
  ${SYSTEMD} --unit=private.target --log-target=console --show-status=no`;

/**
 * Arguments: an empty folder, a folder to show at /mnt, the disk. All units of the disk start, so
 * the clock, the modules and the kernel's settings outside of the network are protected from them.
 */
const BOOT_DISK = `folder=$1 share=$2 disk=$3
mount --make-rprivate /
mount -o loop "$disk" "$folder"
cd "$folder"
mount --bind "$share" mnt
${MOUNT_KERNEL_FILES}
mount --bind proc/sys/net proc/sys/net
mount --rbind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
cat /proc/sys/kernel/random/uuid >run/boot_id
mount --bind run/boot_id proc/sys/kernel/random/boot_id
${CHANGE_ROOT}
mount --make-rshared /
exec env -i container=private /usr/bin/setpriv \\
  --bounding-set -sys_time,-sys_module,-sys_rawio,-syslog,-audit_control,-audit_read /sbin/init`;

/** Its data is on a tmpfs, because overlays cannot be nested, and it reaches no registry. */
const PREPARE_DOCKER = `
set -e
for folder in /var/lib/docker /var/lib/containerd; do
  mkdir -p $folder
  mount -t tmpfs tmpfs $folder
done
mkdir -p /etc/docker /run/systemd/system/docker.service.d
echo '{ "exec-opts": ["native.cgroupdriver=cgroupfs"] }' >/etc/docker/daemon.json
printf '[Service]\\nEnvironment=HTTPS_PROXY=http://127.0.0.1:9\\n' \\
  >/run/systemd/system/docker.service.d/test.conf
systemctl daemon-reload
`;

/** Arguments: the first process of the system to connect, and its MAC address or nothing. */
const PLUG_IN = `set -e
ip link show br0 || ip link add br0 up type bridge
ip link add "port$1" up master br0 type veth peer name eth0 \${2:+address "$2"} netns "$1"`;
const CONFIGURE = `set -e
ip address add "$1/24" dev eth0
ip link set eth0 up
ip route add default via "\${1%.*}.254"`;

export class PrivateSystem implements AsyncDisposable {
  /** Shown at `/mnt`. */
  readonly share = mkdtempSync(join(tmpdir(), "skep-share-"));
  readonly #folder = mkdtempSync(join(tmpdir(), "skep-system-"));
  readonly #cgroup: string;
  readonly #process: ChildProcess;
  #log = "";

  /** Why this machine cannot run one; undefined if it can. */
  static get obstacle(): string | undefined {
    if (process.getuid?.() !== 0) return "creating namespaces requires root";
    if (!existsSync(SYSTEMD) || !existsSync("/usr/bin/dpkg")) return "no Debian with systemd";
    return cgroupRoot() === undefined ? "no cgroup2 hierarchy is mounted" : undefined;
  }

  /** Why `startDocker` fails on this machine; undefined if it does not. */
  static get dockerObstacle(): string | undefined {
    return existsSync("/lib/systemd/system/docker.service") ? undefined : "no docker.service";
  }

  /**
   * Resolves once its systemd takes commands.
   * @param disk the image of a file system with a whole Debian
   */
  static async boot(disk?: string): Promise<PrivateSystem> {
    const system = new PrivateSystem(disk);
    try {
      await eventually("systemd responds", async () => {
        if (system.#process.exitCode !== null) return "ended";
        const { code } = await system.program("systemctl").run(["show", "--property=Version"]);
        return code === 0 ? "responds" : undefined;
      });
      if (system.#process.exitCode !== null) throw new Error(`systemd ended: ${system.#log}`);
      return system;
    } catch (error) {
      await system[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(disk: string | undefined) {
    this.#cgroup = join(cgroupRoot() ?? "", basename(this.#folder));
    mkdirSync(this.#cgroup);
    const procs = join(this.#cgroup, "cgroup.procs");
    const script = disk === undefined ? BOOT_OWN_FILES : BOOT_DISK;
    const boot = ["sh", "-ec", script, "sh", this.#folder, this.share, disk ?? ""];
    this.#process = spawn("sh", ["-ec", IN_NAMESPACES, "sh", procs, ...boot], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    for (const stream of [this.#process.stdout, this.#process.stderr])
      stream?.setEncoding("utf8").on("data", (text: string) => (this.#log += text));
  }

  /** A reboot ends the system, and the kernel reports that as SIGHUP (reboot(2)). */
  onReboot(listener: () => void): void {
    this.#process.on("exit", (_code, signal) => {
      if (signal === "SIGHUP") listener();
    });
  }

  /** Files and folders that this machine does not have, or has with another content. */
  changes(): string[] {
    const changes = `/proc/${this.#init}/root/run/changes`;
    return readdirSync(changes, { recursive: true, withFileTypes: true })
      .map((entry) => ({ entry, path: join(entry.parentPath, entry.name) }))
      .filter(({ entry, path }) => {
        const original = path.slice(changes.length);
        if (!existsSync(original)) return !entry.isSymbolicLink() || !isLink(original);
        return entry.isFile() && !readFileSync(path).equals(readFileSync(original));
      })
      .map(({ path }) => path.slice(changes.length))
      .sort();
  }

  /** Pid of the first process, which is the child of `unshare`; empty if there is none yet. */
  get #init(): string {
    const { pid = 0 } = this.#process;
    const children = `/proc/${pid}/task/${pid}/children`;
    return existsSync(children) ? readFileSync(children, "utf8").trim() : "";
  }

  /** A program in this system. */
  program(...command: readonly [string, ...string[]]): CommandLine {
    const enter = ["--target", this.#init, "--all", "--root", "--wd", "--"];
    return commandLine(["nsenter", ...enter, ...command], {
      PATH: "/usr/sbin:/usr/bin:/sbin:/bin",
      LC_ALL: "C.UTF-8",
    });
  }

  /** Connects it as `eth0` to a bridge in `hub`, which it creates there if need be. */
  async plugInto(hub: PrivateSystem, macAddress = ""): Promise<void> {
    const inHub = commandLine(["nsenter", "--target", hub.#init, "--net", "sh"], process.env);
    await inHub.output(["-c", PLUG_IN, "sh", this.#init, macAddress]);
  }

  /** As `plugInto`, with a static address. */
  async connect(hub: PrivateSystem, address: string): Promise<void> {
    await this.plugInto(hub);
    await this.program("sh").output(["-c", CONFIGURE, "sh", address]);
  }

  /** Runs the command after it with this machine's files, in the system's network. */
  get inNetwork(): readonly [string, ...string[]] {
    return ["nsenter", "--target", this.#init, "--net", "--"];
  }

  /** The path on this machine. */
  get dockerSocket(): string {
    return `/proc/${this.#init}/root/run/docker.sock`;
  }

  /** Afterwards `systemctl start docker` works. */
  async prepareDocker(): Promise<void> {
    await this.program("sh").output(["-c", PREPARE_DOCKER]);
  }

  /** Starts Docker with the image of the tests. Before, the system has no engine. */
  async startDocker(): Promise<void> {
    await this.prepareDocker();
    await this.program("systemctl").output(["start", "docker"]);
    await ensureImage(this.dockerSocket);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#process.exitCode === null && this.#process.signalCode === null) {
      const ended = once(this.#process, "exit");
      this.#process.kill("SIGKILL"); // --kill-child: the kernel ends all others
      await ended;
    }
    await eventually("its processes have ended", () => Promise.resolve(removeCgroup(this.#cgroup)));
    rmSync(this.share, { recursive: true });
    rmSync(this.#folder, { recursive: true });
  }
}

function isLink(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ?? false;
}

function cgroupRoot(): string | undefined {
  const mounts = readFileSync("/proc/self/mounts", "utf8").split("\n");
  const found = mounts.map((line) => line.split(" ")).find(([, , type]) => type === "cgroup2");
  return found?.[1];
}

/** @returns undefined while it has processes */
function removeCgroup(path: string): "removed" | undefined {
  try {
    const groups = readdirSync(path, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map((entry) => join(entry.parentPath, entry.name));
    for (const group of groups.sort().reverse()) rmdirSync(group); // the inner ones first
    rmdirSync(path);
    return "removed";
  } catch {
    return undefined;
  }
}
