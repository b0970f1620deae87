/** `skepd --join-from`: hosts form a cluster without a user, and replace each other. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { RELAXED_NODE_FLAGS } from "../../e2e/failure-detection.js";
import { expectManagers, nodesOf } from "../../e2e/nodes.js";
import { useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { patienceMs } from "../../setup/patience.js";
import { revealed } from "../../setup/revealed.js";

const MANAGERS = ["m1", "m2", "m3"];
/** After three, no manager is left that had the first write. */
const REPLACEMENTS = 6;
const REPLACEMENT_LIMIT_MS = patienceMs(100_000);
/** A killed daemon closes its connections: by default it could return within 30 s. */
const DOWN_SOON = ["swarm", "update", "--session-limit=1s", "--silence-limit=3s"];

/** As a shared mount. */
let folder: string;
let managers: SkepdProcess[];
let worker: SkepdProcess;

// Registered first, so that it runs after the daemons have stopped writing to the folder.
afterAll(() => rm(folder, { recursive: true }));
const startDaemon = useDaemons();

function start(hostname: string, role: string, ...flags: string[]): Promise<SkepdProcess> {
  return startDaemon(hostname, "--join-from", folder, "--join-role", role, ...flags);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-join-"));
  await writeFile(join(folder, "new-cluster"), "");
  [worker, ...managers] = await Promise.all([
    start("w1", "worker"),
    ...MANAGERS.map((name) => start(name, "manager")),
  ]);
});

async function expectMembers(workers: readonly string[]): Promise<void> {
  await expectManagers(managers);
  await eventuallyPasses(async () => {
    const nodes = await nodesOf(managers[0]!);
    expect(nodes.map((node) => node.replace(/^(Leader|Reachable) /, "manager ")).sort()).toEqual([
      ...MANAGERS.map((name) => `manager ${name} Ready`),
      ...workers.map((name) => `${name} Ready`),
    ]);
  });
}

test("three managers and a worker start together, and another worker after a rotation", async () => {
  await expectMembers(["w1"]);
  const { skep } = managers[0]!;
  await skep.output(["swarm", "update", ...RELAXED_NODE_FLAGS]);
  const token = await skep.output(["swarm", "join-token", "--quiet", "--rotate", "worker"]);
  await eventuallyPasses(async () => {
    expect(await readFile(join(folder, "worker.yaml"), "utf8")).toContain(token);
  });
  await start("w2", "worker");
  await expectMembers(["w1", "w2"]);
});

test("the documents follow a new root certificate, also those of an earlier release", async () => {
  const { skep } = managers[0]!;
  const path = join(folder, "worker.yaml");
  for (const writer of ["this release", "an earlier one"]) {
    const text = await readFile(path, "utf8");
    if (writer === "an earlier one") await writeFile(path, text.replace(/^# cluster.*\n/m, ""));
    await skep.output(["swarm", "ca", "--rotate", "--quiet"]);
    const token = await skep.output(["swarm", "join-token", "--quiet", "worker"]);
    expect(revealed(text, token)).toEqual([]);
    await eventuallyPasses(async () => expect(await readFile(path, "utf8")).toContain(token));
  }
});

test("a node that is up is not replaced, and the reason is shown", async () => {
  const { skep } = managers[0]!;
  await start("w3", "worker", "--replaces", "w1");
  await expectMembers(["w1", "w2", "w3"]);
  const warning = "WARNING: w3 does not replace w1 yet: w1 is not down";
  await eventuallyPasses(async () => {
    expect((await skep.run(["node", "ls"])).stderr.trim()).toBe(warning);
    expect((await skep.run(["info"])).stderr).toContain(warning);
  });

  await skep.output(DOWN_SOON);
  await worker.kill();
  await expectMembers(["w2", "w3"]);
});

test(
  `${REPLACEMENTS} managers are replaced one by one, and no write is lost`,
  { timeout: REPLACEMENTS * REPLACEMENT_LIMIT_MS },
  async () => {
    await managers[0]!.skep.output(DOWN_SOON);
    const written = Array.from({ length: REPLACEMENTS }, (_, round) => `written-${round}`);
    for (const [round, Name] of written.entries()) {
      const lost = round % MANAGERS.length;
      const left = managers[(lost + 1) % MANAGERS.length]!;
      await managers[lost]!.kill();
      // With a request id, a write whose answer was lost in the election is applied only once.
      const headers = { "x-skep-request-id": Name };
      await eventuallyPasses(async () => {
        const answer = await left.call({
          path: "/networks/create",
          body: { Name, Driver: "overlay" },
          headers,
        });
        expect(answer).toMatchObject({ status: 201 });
      });
      managers[lost] = await start(MANAGERS[lost]!, "manager");
      await expectMembers(["w2", "w3"]);
    }
    await eventuallyPasses(async () => {
      const networks = await managers[0]!.request<{ Name: string }[]>("/networks");
      expect(networks.map(({ Name }) => Name)).toEqual(expect.arrayContaining(written));
    });
  },
);
