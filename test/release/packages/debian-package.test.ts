// The Debian package on a system with systemd: installation, upgrade, removal and purge.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { ROOT } from "../../../deploy/package/package-error.js";
import { IMAGE } from "../../../deploy/provision/image.mjs";
import { MIB } from "../../../shared/core/bytes.js";
import { AwsServices } from "../../aws/aws-services.js";
import { fillUserData } from "../../aws/cloud-init.js";
import { prepareInstance } from "../../aws/instance.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { PrivateSystem } from "../../e2e/private-system.js";
import { describeIf } from "../../setup/requirements.js";

/** What dpkg, adduser and systemd write for themselves. */
const OTHERS =
  /^\/(root\/\.ssh|etc\/\.pwd\.lock|etc\/g(roup|shadow)-|var\/(log|cache|tmp|lib\/(dpkg|systemd))(\/|$))/;

const WATCHDOG_FOLDER = "/run/systemd/system/skepd.service.d";
const SHORT_WATCHDOG = `mkdir -p ${WATCHDOG_FOLDER}
printf '[Service]\\nWatchdogSec=3s\\nTimeoutAbortSec=1s\\n' >${WATCHDOG_FOLDER}/test.conf
systemctl daemon-reload
systemctl restart skepd`;
const USUAL_WATCHDOG = `rm -r ${WATCHDOG_FOLDER}
systemctl daemon-reload
systemctl restart skepd`;

/** skepd starts later than the command line waits for its socket. */
const SLOW_PURGE = `echo 'if (process.argv.includes("--socket")) require("child_process").execSync("sleep 8")' >/mnt/slow.cjs
NODE_OPTIONS='--require /mnt/slow.cjs' dpkg --purge skep`;

/** A task's command that no other process has. */
const SLEEPER = ["sleep", "98765"];

/** Shows its container, a secret, and that the names of the network are resolved. */
const WEB_SERVER = [
  "until nslookup tasks.web | grep '^Address: 10' >/data/addresses; do sleep 0.1; done",
  "cat /etc/hostname /run/secrets/word /data/addresses >/data/index.html",
  "exec httpd -f -p 80 -h /data",
].join("; ");
const PAGE = /^\w+\nsesame\nAddress: 10\./;
const FETCH_PAGE = 'fetch("http://127.0.0.1:8080").then((page) => page.text()).then(console.log)';
const CREATE_WEB = `set -e
skep swarm init --advertise-addr 127.0.0.1
echo sesame | skep secret create word -
skep network create --driver overlay back
skep service create --name web --network back --publish 8080:80 --secret source=word,uid=1000 \\
  --mount type=volume,source=data,target=/data --stop-grace-period 1s ${IMAGE} sh -c "$1"`;

/** Leaves the options of a new volume empty, as a power failure can. The argument is Docker's data root. */
const RESTART_WITH_EMPTY_OPTIONS = `set -e
docker volume create --opt type=tmpfs --opt device=tmpfs unfinished
systemctl stop docker.socket docker
truncate --no-create --size 0 "$1/volumes/unfinished/opts.json"
systemctl start docker`;
/** Without `reset-failed`, systemd would refuse Docker's fourth start within a minute. */
const MOVE_DATA_ROOT = `set -e
printf '{ "data-root": "%s" }' "$1" >/etc/docker/daemon.json
systemctl reset-failed docker
systemctl restart docker`;

const ROLES = ["manager", "manager", "manager", "worker"];

describeIf("the Debian package", PrivateSystem.obstacle, () => {
  const folder = mkdtempSync(join(tmpdir(), "skep-deb-"));
  let system: PrivateSystem;
  /** Of the package on this machine, and in the system. */
  let path: string;
  let file: string;

  const output = (...[program, ...args]: readonly [string, ...string[]]): Promise<string> =>
    system.program(program).output(args);
  const shell = (script: string): Promise<string> => output("sh", "-c", script);
  const ensureInstalled = (): Promise<string> =>
    shell(`[ -x /usr/bin/skep ] || dpkg --install ${file}`);
  const daemonPid = (): Promise<string> => output("systemctl", "show", "-P", "MainPID", "skepd");
  const taskPid = async (): Promise<string> => {
    const { stdout } = await system.program("pgrep").run(["-xf", SLEEPER.join(" ")]);
    return stdout.trim();
  };

  beforeAll(async () => {
    path = buildPackage(folder);
    system = await PrivateSystem.boot();
    copyFileSync(path, join(system.share, basename(path)));
    file = `/mnt/${basename(path)}`;
  });

  afterAll(async () => {
    await system[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });

  test("runs a service, which outlives an upgrade and a removal, and a purge leaves nothing", async () => {
    const before = system.changes();
    await output("dpkg", "--install", file);
    expect(await output("stat", "--format=%a %U %G", "/run/skep/skep.sock")).toBe("660 root skep");
    expect(await output("systemctl", "show", "-P", "TimeoutStopUSec", "skepd")).toBe("2min");
    expect(await output("systemctl", "show", "-P", "MemoryMin", "skepd")).toBe(`${144 * MIB}`);
    expect(await output("systemctl", "show", "-P", "MemoryMin", "system.slice")).toBe(
      `${256 * MIB}`,
    );
    expect(await output("skep", "docs", "install")).toMatch(/^Install Skep\n/);
    await output("skep", "swarm", "init", "--advertise-addr", "127.0.0.1");
    await output("skep", "service", "create", "--name", "sleeper", "busybox", ...SLEEPER);
    const task = await taskPid();
    expect(task).not.toBe("");

    const daemon = await daemonPid();
    await output("dpkg", "--install", file);
    expect(await daemonPid()).not.toBe(daemon);
    expect(await output("skep", "service", "ls", "--format", "{{.Name}}")).toBe("sleeper");
    expect(await taskPid()).toBe(task);

    await output("dpkg", "--remove", "skep");
    expect(await taskPid()).toBe(task);
    await output("dpkg", "--purge", "skep");
    expect(await taskPid()).toBe("");
    const left = system.changes().filter((path) => !before.includes(path) && !OTHERS.test(path));
    expect(left).toEqual([]);
    expect(await output("ls", "/run")).not.toContain("skep_tasks");
    expect((await system.program("getent").run(["group", "skep"])).stdout).toBe("");
  });

  test("a purge waits for a daemon that starts slowly", async () => {
    await ensureInstalled();
    await output("skep", "swarm", "init", "--advertise-addr", "127.0.0.1");
    await output("skep", "service", "create", "--name", "sleeper", "busybox", ...SLEEPER);
    expect(await taskPid()).not.toBe("");
    await shell(SLOW_PURGE);
    expect(await taskPid()).toBe("");
  });

  test("its units are valid, and a daemon that hangs is restarted", async () => {
    await ensureInstalled();
    expect(
      await shell("systemd-analyze verify skepd.service skepd.socket run-skep_tasks.mount 2>&1"),
    ).toBe("");
    await shell(SHORT_WATCHDOG);
    const daemon = await daemonPid();
    await output("kill", "-STOP", daemon);
    await eventuallyPasses(async () => {
      expect(await daemonPid()).not.toBe(daemon);
      expect(await output("systemctl", "is-active", "skepd")).toBe("active");
    });
    expect(await output("skep", "info", "--format", "{{.Name}}")).toBe("private");
    await shell(USUAL_WATCHDOG);
  });

  describeIf("with Docker", PrivateSystem.dockerObstacle, () => {
    const page = (): Promise<string> => output("/usr/lib/skep/node", "-e", FETCH_PAGE);

    test("its sandbox permits networks, ports, names, secrets and volumes of containers", async () => {
      await ensureInstalled();
      await system.startDocker(); // after skepd, as where Docker is installed later
      await output("sh", "-c", CREATE_WEB, "sh", WEB_SERVER);
      await eventuallyPasses(async () => expect(await page()).toMatch(PAGE));
      const first = await page();
      const dnsServer = await output("pgrep", "-f", "dns-main");

      await output("systemctl", "restart", "skepd");
      await output("dpkg", "--install", file);
      expect(await page()).toBe(first);
      expect(await output("pgrep", "-f", "dns-main")).toBe(dnsServer);
      expect(await shell("cat /run/skep_tasks/*/0; find /dev/shm -uid 1000")).toBe("sesame");
      expect(await output("findmnt", "/run/skep_tasks")).not.toContain("noexec");

      await output("systemctl", "stop", "docker.socket", "docker");
      await output("systemctl", "restart", "skepd");
      await output("systemctl", "start", "docker");
      await eventuallyPasses(async () => expect(await page()).toMatch(PAGE));
      expect(await page()).not.toBe(first);
      expect(await shell("journalctl --unit skepd | grep -E 'EPERM|EROFS|Warning' || :")).toBe("");
    });

    test("Docker starts after a power failure has lost the options of a volume", async () => {
      const host = await bootForTest();
      const run = (script: string, argument = ""): Promise<string> =>
        host.program("sh").output(["-c", script, "sh", argument]);
      copyFileSync(path, join(host.share, basename(path)));
      await run(`dpkg --install ${file}`);
      await host.startDocker();
      await run(RESTART_WITH_EMPTY_OPTIONS, "/var/lib/docker");
      expect(await run("docker volume ls --quiet")).toBe("");

      await run(MOVE_DATA_ROOT, "/var/lib/docker/moved");
      await run(RESTART_WITH_EMPTY_OPTIONS, "/var/lib/docker/moved");
      expect(await run("docker volume ls --quiet")).toBe("");
    });

    test("four fresh hosts form a cluster from their user-data", async () => {
      await using aws = await AwsServices.start();
      const hub = await bootForTest();
      const hosts = await Promise.all(ROLES.map((_, index) => launch(index, aws, path)));
      for (const [index, host] of hosts.entries()) await host.connect(hub, `192.0.2.${index + 1}`);
      const beganMs = performance.now();
      await Promise.all(hosts.map((host) => host.program("cloud-init").output(["init"])));
      await eventuallyPasses(async () => {
        const format = ["--format", "{{.Hostname}} {{.Status}} {{.ManagerStatus}}"];
        const listed = await hosts[0]!.program("skep").output(["node", "ls", ...format]);
        expect(listed).toMatch(/^(i-[012] Ready (Leader|Reachable)\n){3}i-3 Ready$/);
      });
      const tookMs = performance.now() - beganMs;
      console.log(`four hosts were ready after ${(tookMs / 1000).toFixed(1)} s`);
      expect(aws.signals.filter((signal) => signal.endsWith("SUCCESS"))).toHaveLength(ROLES.length);
      expect([...aws.groups.get("shop")!.values()]).toEqual(ROLES.map(() => "InService"));
    });
  });
});

/** @returns its path */
function buildPackage(folder: string): string {
  const program = join(ROOT, "dist", "deploy", "package", "main.js");
  const args = [program, "--only", "deb", "--uncompressed", "--dir", folder, "--node", "own"];
  const built = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(built.stderr).toBe("");
  return built.stdout.trim();
}

/** An instance on which cloud-init has not run yet, removed after the test. */
async function launch(
  index: number,
  aws: AwsServices,
  packagePath: string,
): Promise<PrivateSystem> {
  const id = `i-${index}`;
  aws.groups.set(
    "shop",
    (aws.groups.get("shop") ?? new Map<string, string>()).set(id, "Pending:Wait"),
  );
  const userData = fillUserData({
    ...{ Role: ROLES[index]!, JoinParameters: "/skep/shop/1", AutoScalingGroups: "shop" },
    ...{ BackupBucket: "", RestoreBucket: "", EcrRegistries: "", SessionAgent: "" },
    TrustedProxies: "",
    LaunchGroup: "shop",
    Package: "s3://packages/skep.deb",
    PackageSha256: createHash("sha256").update(readFileSync(packagePath)).digest("hex"),
  });
  const system = await bootForTest();
  const relay = await prepareInstance(system, { id, userData, packagePath, aws });
  onTestFinished(() => void relay.close());
  return system;
}

async function bootForTest(): Promise<PrivateSystem> {
  const system = await PrivateSystem.boot();
  onTestFinished(() => system[Symbol.asyncDispose]());
  return system;
}
