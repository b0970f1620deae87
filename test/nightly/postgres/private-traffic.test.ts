// What a capture between two hosts shows of the database, after the commands of the README.
import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { probeNetwork } from "../../../worker/network/probe/capability.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import type { Host } from "../../e2e/cluster/test-cluster.js";
import { joinAsManagers, skepOn } from "../../e2e/destroy-hosts.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { capturePackets, type Wire } from "../../network/capture.js";
import { PATH } from "../../network/namespaces.js";
import { buildDatabaseImage, OFFLINE_MEMBERS } from "../../postgres/images.js";
import { RunningDatabase } from "../../postgres/running-database.js";
import { lostRows, silentWriters } from "../../postgres/trial/judge.js";
import { startWriters } from "../../postgres/trial/writers.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const HOSTS = ["host1", "host2", "host3"] as Host[];
const LONG = { timeout: 2 * SET_UP_TIMEOUT_MS };
const PATIENCE_MS = patienceMs(120_000);

const capability = await probeNetwork(PATH);
const obstacle = capability.kind === "available" ? capability.encryptionProblem : capability.reason;
/** On such a machine, `release/boot` shows the same on emulated hosts, with a database of one member. */
const WITH_ESP = {
  ...LONG,
  skip: obstacle !== undefined,
  meta: { skipReason: `this machine cannot encrypt: ${obstacle ?? ""}`, isOptional: true },
};

describeWithLab("the rows of a database", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 0 });
  let first: RunningDatabase;

  /** Runs `skep add postgres` and `skep deploy` in a new project. */
  async function deployProject(stack: string): Promise<RunningDatabase> {
    const database = new RunningDatabase(cluster.lab, { stack });
    mkdirSync(database.folder);
    const file = join(database.folder, "compose.yaml");
    writeFileSync(file, `name: ${stack}\nservices: {}\n`);
    await database.skep("add", "postgres", "-c", file);
    const offline = join(database.folder, "offline.yaml");
    writeFileSync(offline, `services: { db: { x-postgres: { members: ${OFFLINE_MEMBERS} } } }`);
    await database.skep("deploy", "-c", file, "-c", offline);
    await database.whole();
    return database;
  }

  /** Inserts a row, whose commit waits for a standby, and captures the primary's host meanwhile. */
  async function isRowCaptured(database: RunningDatabase): Promise<boolean> {
    const { lab } = cluster;
    const host = (await database.primary()).host as Host;
    const wire: Wire = {
      inside: (command) => lab.commandFor(host, command),
      device: "eth0",
      neighbour: lab.host(host === "host1" ? "host2" : "host1").address,
    };
    const row = randomBytes(8).toString("hex");
    const insert = `create table if not exists cards (number text); insert into cards values ('${row}')`;
    const packets = await capturePackets(wire, () => database.sql(insert));
    return packets.includes(row);
  }

  test(
    "cross a trusted range in the clear, which is a problem once it is untrusted",
    LONG,
    async () => {
      const { lab } = cluster;
      await skepOn(lab, "host1", "swarm", "init", "--silence-limit=20s", "--election-tick=100");
      await joinAsManagers(lab, "host1", HOSTS.slice(1));
      await buildDatabaseImage([lab.host("host1")]);
      first = await deployProject("pg");
      expect(await isRowCaptured(first)).toBe(true);

      await first.skep("swarm", "update", "--untrusted-range-add", "192.168.77.0/24");
      await eventuallyPasses(async () => {
        const { stdout } = await first.run(["status"]);
        for (const network of ["pg_default", "0-pg_db-private"])
          expect(stdout).toContain(`skep network update --encrypted ${network}`);
      }, PATIENCE_MS);
    },
  );

  test("are hidden after the remedy, which loses no write", WITH_ESP, async () => {
    await using writers = await startWriters(cluster.lab.dir, first);
    const writersGoOn = (sinceMs = Date.now()): Promise<void> =>
      eventuallyPasses(
        async () => expect(silentWriters(writers.record(), HOSTS, sinceMs)).toEqual([]),
        PATIENCE_MS,
      );
    await writersGoOn();
    const { task } = await first.primary();
    const { stdout } = await first.run(["status"]);
    for (const [, command = ""] of stdout.matchAll(/`skep (network update .*?)`/g))
      await first.skep(...command.split(" "));
    expect(await isRowCaptured(first)).toBe(false);
    await writersGoOn();
    const record = writers.record();
    expect(lostRows(record, (await first.sql("select name from trial")).split("\n"))).toEqual([]);
    expect((await first.primary()).task.ID).toBe(task.ID);
  });

  test("of a new stack are hidden without an edit of its file", WITH_ESP, async () => {
    expect(await isRowCaptured(await deployProject("shop"))).toBe(false);
    expect(await first.skep("network", "inspect", "ingress")).toContain('"encrypted"');
  });
});
