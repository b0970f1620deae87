/**
 * Updates, service modes and drains on real hosts: requested with the official docker CLI, verified
 * through the engines.
 */
import { afterEach, describe, expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { HealthyContainers } from "../../e2e/healthy-containers.js";
import { describeWithLab } from "../../setup/requirements.js";

const HOSTS = ["host1", "host2", "host3"] as const;
const SERVICE = "com.docker.swarm.service.name";

const IMAGE = "skep/busybox:1";
const SLEEP = [IMAGE, "sleep", "10000"];
/** Answers one second after the container has started. */
const SERVER = [IMAGE, "sh", "-c", "sleep 1; exec httpd -f -p 80"];
const WITH_HEALTH = [
  ...["--health-cmd", "nc -w 1 127.0.0.1 80 < /dev/null"],
  ...["--health-interval", "1s", "--health-retries", "3", "--health-start-period", "20s"],
];
/** PID 1 of these images ignores SIGTERM. */
const CREATE = ["service", "create", "--no-resolve-image", "--stop-signal", "SIGKILL"];
const UPDATE = ["service", "update", "--no-resolve-image"];
const WATCHED = ["--update-monitor", "1s", "--rollback-monitor", "1s", "--restart-delay", "1s"];

describeWithLab("three hosts", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 1 });
  const docker = (host: string) => cluster.dockerOn(host);
  const engine = (host: string) => cluster.engineOn(host);

  afterEach(async () => {
    const names = await docker("host1").output(["service", "ls", "--quiet"]);
    if (names !== "") await docker("host1").output(["service", "rm", ...names.split("\n")]);
    await eventuallyPasses(async () => expect(await containers("--all")).toEqual([[], [], []]));
  });

  /**
   * Service containers of each host, as its engine lists them; running ones only, unless flags say
   * otherwise.
   */
  async function containers(...flags: string[]): Promise<string[][]> {
    const format = `{{.Label "${SERVICE}"}} {{.ID}} {{.Command}} {{.Status}}`;
    return await Promise.all(
      HOSTS.map(async (host) => {
        const own = engine(host);
        const list = ["ps", "--no-trunc", "--filter", `label=${SERVICE}`, "--format", format];
        return (await own.output([...list, ...flags])).split("\n").filter(Boolean);
      }),
    );
  }

  async function counts(...flags: string[]): Promise<number[]> {
    return (await containers(...flags)).map(({ length }) => length);
  }

  function watchHealth(service: string): Promise<HealthyContainers> {
    const sockets = cluster.lab.hosts.map(({ dockerSocket }) => dockerSocket);
    return HealthyContainers.watch(sockets, service);
  }

  function statusOf(service: string): Promise<string> {
    const format = ["--format", "{{.UpdateStatus.State}}: {{.UpdateStatus.Message}}"];
    return docker("host1").output(["service", "inspect", service, ...format]);
  }

  /** The CLI times the monitor period itself, and may exit before the manager ends the update. */
  async function waitForStatus(service: string, status: string): Promise<void> {
    await eventuallyPasses(async () => expect(await statusOf(service)).toBe(status));
  }

  test("start-first updates and a manual rollback always keep six tasks healthy", async () => {
    const healthy = await watchHealth("web");
    const settings = [
      "--replicas",
      "6",
      "--update-parallelism",
      "2",
      "--rollback-parallelism",
      "3",
    ];
    const orders = ["--update-order", "start-first", "--rollback-order", "start-first"];
    await docker("host1").output([
      ...[...CREATE, "--name", "web", ...settings, ...orders],
      ...[...WATCHED, ...WITH_HEALTH, ...SERVER],
    ]);
    expect(healthy.current).toBe(6);
    const output = await docker("host1").output([...UPDATE, "--env-add", "A=b", "web"]);
    expect(output).toMatch(/Service (web )?converged/);
    await waitForStatus("web", "completed: update completed");
    await docker("host1").output(["service", "rollback", "web"]);
    await waitForStatus("web", "rollback_completed: rollback completed");
    expect(await cluster.skepOn("host1").output(["service", "history", "web"])).toMatch(
      /^\* 3 .* by Docker-Client\/.* rollback to 1 /m,
    );
    // Old tasks count while new ones are placed, so the result may be uneven.
    await eventuallyPasses(async () => expect((await containers()).flat()).toHaveLength(6));
    healthy.close();
    expect(healthy.minimumSince(6)).toBe(6);
  });

  describe("an update to a command that exits at once", () => {
    const crash = ["--args", "false"];
    /** A busy engine may report the exit seconds later. */
    const monitor = ["--update-monitor", "8s"];
    /** The CLI waits for the end of the update. */
    const update = (action: string, ...flags: string[]): string[] => [
      ...[...UPDATE, ...crash, "--update-failure-action", action, ...flags, "web"],
    ];

    async function create(): Promise<void> {
      const settings = ["--name", "web", "--replicas", "3", "--update-delay", "10s"];
      await docker("host1").output([...CREATE, ...settings, ...WATCHED, ...SLEEP]);
    }

    test("is paused: one slot is down, the others are not touched", async () => {
      await create();
      const { code, stdout, stderr } = await docker("host1").run(update("pause", ...monitor));
      expect([code, stdout + stderr]).toEqual([1, expect.stringContaining("update paused due to")]);
      expect(await statusOf("web")).toMatch(/^paused: update paused due to failure/);
      const old = (await containers()).flat().filter((line) => line.includes("sleep 10000"));
      expect(old).toHaveLength(2);
    });

    test("is rolled back, and all run as before", async () => {
      await create();
      const { stdout, stderr } = await docker("host1").run(update("rollback", ...monitor));
      expect(stdout + stderr).toMatch(/update rolled back due to failure/);
      await waitForStatus("web", "rollback_completed: rollback completed");
      await eventuallyPasses(async () => expect(await counts()).toEqual([1, 1, 1]));
      const now = (await containers()).flat();
      expect(now.filter((line) => line.includes("sleep 10000"))).toHaveLength(3);
    });
  });

  test("a global service runs on each host, including new ones, and is updated there", async () => {
    await docker("host3").output(["swarm", "leave"]);
    await eventuallyPasses(async () => {
      await docker("host1").output(["node", "rm", "host3"]);
    });
    const global = ["--mode", "global", "--name", "everywhere", "--update-parallelism", "0"];
    await docker("host1").output([...CREATE, ...global, ...WATCHED, ...SLEEP]);
    expect(await counts()).toEqual([1, 1, 0]);
    const token = await docker("host1").output(["swarm", "join-token", "--quiet", "worker"]);
    const manager = `${cluster.lab.host("host1").address}:2377`;
    await docker("host3").output(["swarm", "join", "--token", token, manager]);
    await eventuallyPasses(async () => expect(await counts()).toEqual([1, 1, 1]));
    await docker("host1").output([...UPDATE, "--args", "sleep 20000", "everywhere"]);
    const now = (await containers()).map(([line]) => line);
    for (const line of now) expect(line).toContain("sleep 20000");
    expect(await counts()).toEqual([1, 1, 1]);
  });

  test("jobs run to completion, as often as requested or once per host, and again after a forced update", async () => {
    const job = ["--restart-condition", "none", IMAGE, "sleep", "0.2"];
    const many = ["--mode", "replicated-job", "--replicas", "5", "--max-concurrent", "2"];
    await docker("host1").output([...CREATE, ...many, "--name", "many", ...job]);
    const made = async (service: string): Promise<string[]> =>
      (await containers("--all")).flat().filter((line) => line.startsWith(service));
    const exits = async (service: string): Promise<string[]> =>
      (await made(service)).map((line) => /Exited \(\d+\)/.exec(line)?.[0] ?? line);
    expect(await exits("many")).toEqual(Array.from({ length: 5 }, () => "Exited (0)"));
    await docker("host1").output([...CREATE, "--mode", "global-job", "--name", "each", ...job]);
    expect(await exits("each")).toEqual(Array.from({ length: 3 }, () => "Exited (0)"));
    const ran = ["service", "ls", "--format", "{{.Name}} {{.Replicas}}"];
    const before = await docker("host1").output(ran);
    expect(before).toMatch(/many 0\/2 \(5\/5 completed\)/);
    const first = (await made("many")).map(idOf);
    await docker("host1").output([...UPDATE, "--force", "--detach", "many"]);
    await eventuallyPasses(async () => {
      const fresh = (await made("many")).filter((line) => !first.includes(idOf(line)));
      expect(fresh).toHaveLength(5);
      for (const line of fresh) expect(line).toContain("Exited (0)");
    });
  });

  test("a start-first drain keeps six tasks healthy; a deadline ends the wait; an active host gets new tasks", async () => {
    const healthy = await watchHealth("web");
    const settings = ["--name", "web", "--replicas", "6", "--update-order", "start-first"];
    await docker("host1").output([...CREATE, ...settings, ...WATCHED, ...WITH_HEALTH, ...SERVER]);
    await docker("host1").output(["node", "update", "--availability", "drain", "host3"]);
    await eventuallyPasses(async () => expect(await counts()).toEqual([3, 3, 0]));
    healthy.close();
    expect(healthy.minimumSince(6)).toBe(6);
    await docker("host1").output(["node", "update", "--availability", "active", "host3"]);
    const pinned = ["--name", "pinned", "--update-order", "start-first"];
    const only = ["--constraint", "node.hostname==host3"];
    await docker("host1").output([...CREATE, ...pinned, ...only, ...WATCHED, ...SLEEP]);
    expect(await counts()).toEqual([3, 3, 1]);
    // The constraint allows no other host: without a deadline the drain would never end.
    await cluster.skepOn("host1").output(["node", "drain", "--deadline", "2s", "host3"]);
    await eventuallyPasses(async () => expect(await counts()).toEqual([3, 3, 0]));
    await docker("host1").output(["node", "update", "--availability", "active", "host3"]);
    await eventuallyPasses(async () => expect(await counts()).toEqual([3, 3, 1]));
  });
});

/** From a line of `containers`. */
function idOf(line: string): string {
  return line.split(" ")[1] ?? "";
}
