// Tasks that take all memory, CPU time or processes of a small host harm only themselves.
import { afterEach, beforeAll, expect, test } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";

const OFFERED_MIB = 588;
/** One process keeps its buffer while it waits for a reader. */
const hold = (mib: number): string => `dd if=/dev/zero bs=${mib}M count=1 | sleep 1000`;
const SMALL_WORKERS = `for i in $(seq 90); do ${hold(10)} & sleep 0.1; done; sleep 1000`;
/** A shell ends when it cannot fork, so a subshell does it. */
const FORKS = "(while :; do sleep 60 & done); echo refused; exec sleep 1000";
const BUSY_LOOPS = "for i in $(seq 64); do timeout 15 sh -c 'while :; do :; done' & done; wait";

describeWithLab("a host with 1 GiB", () => {
  const cluster = useOwnLab({ hosts: 1, managers: 1, memory: 1_024 });
  const skep = (line: string, ...more: string[]): Promise<string> =>
    cluster.skepOn("host1").output([...line.split(" "), ...more]);
  const engine = (...args: string[]): Promise<string> => cluster.engineOn("host1").output(args);
  const daemonPid = (): number | undefined => cluster.lab.daemonsOf("host1").pidOf("skepd");
  const containerOf = (name: string): Promise<string> => engine("ps", "-q", `-fname=${name}`);
  let expectedPid: number | undefined;

  async function create(nameAndFlags: string, script: string): Promise<string> {
    const flags = "--detach --no-resolve-image --stop-signal SIGKILL";
    return await skep(
      `service create ${flags} --name ${nameAndFlags} skep/busybox:1 sh -c`,
      script,
    );
  }

  async function protection(): Promise<Node["Description"]["Protection"]> {
    const [node] = JSON.parse(await skep("node inspect host1")) as Node[];
    return node?.Description.Protection;
  }

  async function expectKill(ServiceID: string, Limit: string): Promise<void> {
    await eventuallyPasses(async () => {
      expect((await protection())?.Kills).toContainEqual({ ServiceID, Revision: 1, Limit });
    });
  }

  async function expectHolding(name: string): Promise<void> {
    expect(await engine("top", await containerOf(name), "-o", "pid,comm")).toMatch(/ dd$/m);
  }

  async function restartDaemon(...flags: string[]): Promise<void> {
    await cluster.lab.stop("host1", "skepd");
    await cluster.lab.start("host1", "skepd", { flags });
    expectedPid = daemonPid();
    await cluster.converged();
  }

  beforeAll(() => {
    expectedPid = daemonPid();
  });

  afterEach(async () => {
    await skep("service rm", ...(await skep("service ls -q")).split("\n"));
    await cluster.converged();
    expect(daemonPid()).toBe(expectedPid);
  });

  test("offers what is left after its reserve", async () => {
    expect(await protection()).toEqual({ OfferedBytes: OFFERED_MIB * MIB });
    expect(await skep("node inspect --pretty host1")).toMatch(/Memory for tasks:\s+588MiB/);
    await create("large --reserve-memory 600M", "sleep 1000");
    await eventuallyPasses(async () => {
      expect(await skep("service ps --no-trunc large")).toContain("insufficient resources");
    });
  });

  test("kills the small workers of a growing service, and not its larger neighbour", async () => {
    await create("neighbour", hold(330));
    await cluster.converged();
    // Meanwhile, the start-up of the neighbour ends.
    const id = await create("workers", `sleep 15; ${SMALL_WORKERS}`);
    await expectKill(id, "host");
    await expectHolding("neighbour");
    expect((await protection())?.Kills).toHaveLength(1);
  });

  test("reports a task that ends at its own limit", async () => {
    const id = await create(
      "limited --limit-memory 32M",
      "exec dd if=/dev/zero of=/dev/null bs=48M",
    );
    await expectKill(id, "task");
  });

  test("starts and keeps tasks beside endless forks and busy loops", async () => {
    await create("forks", FORKS);
    await eventuallyPasses(async () =>
      expect(await skep("service logs forks")).toContain("refused"),
    );
    const before = await skep("service ps -q forks");
    await create("loops", `${BUSY_LOOPS}; echo ended; sleep 1000`);
    await eventuallyPasses(async () => expect(await skep("service logs loops")).toContain("ended"));
    expect(await skep("service ps -q forks")).toBe(before);
  });

  test("keeps and watches the tasks from before an upgrade", async () => {
    await restartDaemon("--task-cgroup", "off");
    await eventuallyPasses(async () => {
      expect(await skep("node inspect --pretty host1")).toMatch(
        /Not protected:.*--task-cgroup off/,
      );
    });
    await create("reserving --reserve-memory 900M", hold(200));
    const id = await create("leaking", `until [ -e /go ]; do sleep 1; done; ${SMALL_WORKERS}`);
    await cluster.converged();
    const before = await containerOf("reserving");

    await restartDaemon();
    await engine("exec", await containerOf("leaking"), "touch", "/go");
    await expectKill(id, "host");
    await skep("service rm leaking");
    await expectHolding("reserving");
    expect(await containerOf("reserving")).toBe(before);

    await skep("service scale reserving=0");
    await restartDaemon();
    await skep("service scale reserving=1");
    await expectHolding("reserving");
  });
});
