/** The upgrade from release 0.1.0, host by host, under requests and changes. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { SKEPD } from "../../../deploy/lab/built-programs.js";
import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { printLogsOfFailures, upTestLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, TestCluster, WITH_NODE } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { buildFirstRelease, firstReleaseMissing } from "../../e2e/first-release.js";
import { labFolder } from "../../e2e/lab-traces.js";
import { callApi } from "../../setup/api-client.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

/** The managers, and with `SKEP_E2E_HOSTS=5` two workers. */
const HOSTS = Number(process.env["SKEP_E2E_HOSTS"] ?? 3);
const MANAGERS = 3;
const REPLICAS = 4;
/** More than the upgrade needs; requests stop when it is done. */
const LOAD = { count: 100_000, perSecond: 200 };
/** busybox's server forks for each request, and would drop some on a busy machine. */
const SERVER = `
  const name = require("os").hostname();
  require("http").createServer((_, answer) => answer.end(name)).listen({ port: 80, backlog: 1024 });
`;

/** Creates services until it is stopped, on whichever manager answers. */
class Writer {
  readonly acknowledged: string[] = [];
  readonly #sockets: readonly string[];
  readonly #done: Promise<void>;
  #isStopped = false;

  constructor(sockets: readonly string[]) {
    this.#sockets = sockets;
    this.#done = this.#write();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #write(): Promise<void> {
    for (let n = 0; !this.#isStopped; n++) {
      const name = `written-${n}`;
      const body = {
        Name: name,
        TaskTemplate: { ContainerSpec: { Image: "skep/busybox:1" } },
        Mode: { Replicated: { Replicas: 0 } },
      };
      const socket = this.#sockets[n % this.#sockets.length]!;
      // A manager that restarts refuses connections.
      const answer = await callApi(socket, { path: "/services/create", body }).catch(
        () => undefined,
      );
      if (answer?.status === 201) this.acknowledged.push(name);
    }
  }
}

describeWithLab(`${HOSTS} hosts of release 0.1.0`, () => {
  describeIf("with its sources", firstReleaseMissing(), () => {
    const dir = labFolder();
    const on = new TestCluster(dir);
    let lab: Laboratory;
    let first: string;

    beforeAll(async () => {
      first = join(buildFirstRelease(), "node", "main.js");
      const size = { hosts: HOSTS, managers: MANAGERS };
      lab = await upTestLab({ dir, ...size, liveRestore: "mixed", skepd: first });
    });

    afterAll(async () => {
      await Laboratory.clear(dir);
    });

    // The cause of a replaced task may lie several restarts back.
    printLogsOfFailures(on, Infinity);

    const containers = async (): Promise<readonly string[]> => {
      const list = ["docker", "ps", "--quiet", "--no-trunc"] as const;
      const found = await Promise.all(lab.hosts.map(({ name }) => lab.exec(name, list)));
      return found.flatMap(({ stdout }) => stdout.trim().split("\n")).sort();
    };

    async function restart(host: string, skepd: string): Promise<void> {
      await lab.stop(host, "skepd");
      await lab.start(host, "skepd", { skepd });
    }

    /** As in the manual, with the new release's `skep`. */
    async function mayContinue(host: string): Promise<void> {
      await eventuallyPasses(async () => {
        const { status, stdout, stderr } = await lab.exec(host, [
          "skep",
          "swarm",
          "upgrade",
          "--check",
        ]);
        expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
        expect(stdout).not.toContain("Down");
      });
    }

    test(
      "are upgraded without a failed request, a lost change or a replaced task, and back once",
      { timeout: 400_000 },
      async () => {
        const flags = ["--publish", "8081:80", "--replicas", String(REPLICAS), ...WITH_NODE];
        await on.serve("app", flags, [process.execPath, "-e", SERVER]);
        await eventuallyPasses(async () => {
          const replicas = await on.docker(["service", "ls", "--format", "{{.Replicas}}"]);
          expect(replicas).toBe(`${REPLICAS}/${REPLICAS}`);
        });
        const before = await containers();
        const until = join(dir, "the upgrade is done");
        const url = `http://${ADDRESS_OF.host3}:8081/`;
        // Without a health check, a task counts as running before it listens.
        await eventuallyPasses(async () => {
          const probe = await on.answersTo("host1", { url, count: 10 * REPLICAS, perSecond: 0 });
          expect(Object.keys(probe.answers)).toHaveLength(REPLICAS);
        });
        const load = on.answersTo("host1", { url, ...LOAD, until });
        const managers = lab.hosts.slice(0, MANAGERS);
        const writer = new Writer(managers.map(({ skepSocket }) => skepSocket));

        await restart("host2", SKEPD);
        await mayContinue("host1");
        await restart("host2", first);
        await mayContinue("host1");
        const [leader, ...others] = lab.hosts;
        for (const { name } of [...others, leader!]) {
          await restart(name, SKEPD);
          await mayContinue("host1");
        }
        writeFileSync(until, "");
        await writer.stop();
        const { answers, failures, sent } = await load;
        expect(failures).toEqual({});
        const format = "{{.Name}} {{.Node}} {{.DesiredState}} {{.Error}}";
        const tasks = await on.docker(["service", "ps", "--no-trunc", "--format", format, "app"]);
        expect(tasks.split("\n"), tasks).toHaveLength(REPLICAS);
        expect(Object.keys(answers)).toHaveLength(REPLICAS);
        expect(await containers()).toEqual(before);
        const services = await on.get<{ Spec: { Name: string } }[]>("/services");
        const stored = new Set(services.map(({ Spec }) => Spec.Name));
        expect(writer.acknowledged.filter((name) => !stored.has(name))).toEqual([]);
        expect(sent).toBeGreaterThan(LOAD.perSecond);
        await eventuallyPasses(async () => {
          const upgraded = await lab.exec("host1", ["skep", "swarm", "upgrade"]);
          expect(upgraded.stdout.match(/Upgraded/g)).toHaveLength(HOSTS);
        });
      },
    );
  });
});
