// Commands through a context with real sshd, while one of three managers is slow or lost.
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { formCluster } from "../../../deploy/lab/form-cluster.js";
import type { Config } from "../../../shared/docker-api/config.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { RESTIC } from "../../backups/restic-image.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { Laptop } from "./laptop.js";

const LOGIN = /^Accepted publickey/;
const FAILED_LOGIN = /authenticating user|penalty/;
const DEPLOY = ["deploy", "--build-log", "-c", "site/compose.yaml"];
const COMMANDS_PER_ROUND = 10;
/** Ends the login in place of the answer to a creation. */
const DROP_ANSWER = `exec ${process.execPath} -e '
const [program, ...args] = process.argv.slice(1);
const ssh = require("child_process").spawn(program, args, { stdio: [0, "pipe", 2] });
ssh.stdout.on("data", (chunk) => {
  if (chunk.includes("201 Created")) ssh.kill(), process.exit(255);
  process.stdout.write(chunk);
});' -- $SSH "$@"`;

interface Fault {
  readonly role: "leader" | "follower";
  /** The output of the deployment at which the fault begins. */
  readonly moment: string;
  readonly login?: string;
  readonly begin?: (host: Host) => Promise<unknown>;
  readonly end?: (host: Host) => Promise<void> | void;
}

const others = (host: Host): Host[] => HOSTS.filter((one) => one !== host);

describeIf("OpenSSH", condaObstacle(RESTIC), () => {
  describeWithLab("commands over SSH", () => {
    // The laptop needs `ssh` and `script`, which the systems of other engines lack.
    const cluster = useOwnLab({ hosts: 4, engine: "installed" });
    const laptop = new Laptop(cluster);
    const skep = (line: string) => laptop.program("skep").output(line.split(" "));

    beforeAll(async () => {
      const { signal } = new AbortController();
      const wait = { clock: systemClock, signal, timeoutMs: WAIT_TIMEOUT_MS };
      await formCluster(cluster.lab.hosts.slice(0, 3), 3, wait, {});
      await laptop.prepare();
      mkdirSync(join(laptop.home, "site"));
      laptop.write("site/Dockerfile", "FROM skep/busybox:1\nCOPY version data /\n");
    });

    afterAll(() => rmSync(laptop.home, { recursive: true, force: true }));

    /** The tasks run on `cluster.manager`, so that only the command's manager is lost. */
    function writeSite(version: string): void {
      const service = {
        command: "httpd -f -h /",
        stop_signal: "SIGKILL",
        environment: { VERSION: version },
        deploy: {
          placement: { constraints: [`node.hostname==${cluster.manager}`] },
          update_config: { monitor: "1s" },
        },
      };
      const web = { ...service, build: "." };
      const worker = { ...service, image: "skep/busybox:1", depends_on: ["web"] };
      laptop.write("site/compose.yaml", JSON.stringify({ services: { web, worker } }));
      laptop.write("site/version", version);
      laptop.write("site/data", randomBytes(2 ** 21).toString("base64"));
    }

    async function expectSite(version: string): Promise<void> {
      const direct = cluster.skepOn(cluster.manager);
      expect(await direct.output(["exec", "site_web", "cat", "/version"])).toBe(version);
      expect(await direct.output(["exec", "site_worker", "env"])).toContain(`VERSION=${version}`);
    }

    test("with a passphrase, each command is one prompt and one login", async () => {
      await laptop.reset("host1");
      writeSite("first");
      const shell = laptop.program("bash", "locked");
      const run = (script: string) => shell.output(["-eo", "pipefail", "-c", script]);
      await run(`skep ${DEPLOY.join(" ")} | head -1`);
      await expectSite("first");
      await run("skep exec -i site_web cat <site/data | cmp - site/data");
      await run("skep cp site_web:/data copy; cmp copy site/data");
      await run("skep service logs site_web");
      expect(await run("echo typed | skep run -c site/compose.yaml worker cat")).toBe("typed");
      // A killed command leaves no login behind.
      const pages = await run(`exec 3< <(exec skep port-forward site_web 8080:80); forward=$!
        trap "kill -KILL $forward" EXIT; read -r <&3
        curl -sSZ --parallel-immediate 'http://127.0.0.1:8080/version?[1-20]'`);
      expect(pages).toBe("first".repeat(20));
      expect(laptop.lines("prompts")).toHaveLength(6);
      expect(laptop.count(LOGIN)).toEqual([6, 0, 0]);
      expect(laptop.count(FAILED_LOGIN)).toEqual([0, 0, 0]);
      await eventuallyPasses(async () => expect(await run("ss -Htn dport = 22")).toBe(""));
    });

    test("the login outlasts Ctrl-C, which a one-off task gets", async () => {
      await laptop.reset("host1");
      const script = 'trap "echo bye; exit 3" INT; echo up; sleep 600 & wait';
      const line = `exec skep run -T -i=false -c site/compose.yaml worker sh -c '${script}'`;
      const running = laptop.program("script").start(["-qec", line, "/dev/null"]);
      await running.waitForOutput(/up\r\n/);
      running.send("\u0003");
      expect(await running.finished).toMatchObject({
        code: 3,
        stdout: expect.stringContaining("bye"),
      });
      expect(laptop.count(LOGIN)).toEqual([1, 0, 0]);
    });

    test("with a passphrase, a lost host costs no further prompt", async () => {
      await laptop.reset("host3");
      await cluster.lab.cut("host3", "host4");
      onTestFinished(() => cluster.lab.mend("host3", "host4"));
      await laptop.program("skep", "locked").output(["node", "ls"]);
      expect([laptop.lines("prompts").length, laptop.count(LOGIN)]).toEqual([1, [1, 0, 0]]);
    });

    const faults: Record<string, Fault> = {
      // As long as the head start, so that two managers answer at about the same time.
      "is slow": { role: "leader", moment: "Building", login: 'sleep 2; exec $SSH "$@"' },
      "loses answers": { role: "follower", moment: "Building", login: DROP_ANSWER },
      "is killed": {
        role: "leader",
        moment: ": Pushing",
        begin: (host) => cluster.lab.kill(host, "skepd"),
        end: (host) => cluster.lab.start(host, "skepd"),
      },
      "is cut off": {
        role: "follower",
        moment: "update service",
        begin: (host) => cluster.lab.cut(host),
        end: (host) => cluster.lab.mend(host),
      },
      freezes: {
        role: "follower",
        moment: ": Pushing",
        begin: (host) => cluster.lab.pause(host),
        end: (host) => cluster.lab.resume(host),
      },
      "loses its peers": {
        role: "leader",
        moment: "update service",
        begin: async (host) => {
          for (const other of others(host)) await cluster.lab.cut(host, other);
        },
        end: async (host) => {
          for (const other of others(host)) await cluster.lab.mend(host, other);
        },
      },
    };
    const rounds = Object.entries(faults).map(([what, fault], index) => ({
      ...fault,
      what,
      name: `round${index}`,
    }));

    /** Five commands. A creation or a removal that is applied twice fails. */
    async function changeService(name: string): Promise<void> {
      const stored = async () =>
        (await cluster.get<Service[]>("/services")).find(({ Spec }) => Spec.Name === name);
      const id = await skep(
        `service create -d --no-resolve-image --replicas 0 --name ${name} none`,
      );
      expect((await stored())?.ID).toBe(id);
      await skep(`service update -d --force ${name}`);
      expect((await stored())?.Spec.TaskTemplate?.ForceUpdate).toBe(1);
      expect(await skep("service ls")).toContain(name);
      await skep(`service rm ${name}`);
      expect(await stored()).toBeUndefined();
      expect(await skep("service ls")).not.toContain(name);
    }

    /** Four commands. */
    async function changeConfig(name: string): Promise<void> {
      const stored = async () =>
        (await cluster.get<Config[]>("/configs")).find(({ Spec }) => Spec.Name === name);
      const id = await skep(`config create ${name} site/version`);
      expect(await stored()).toMatchObject({ ID: id, Spec: { Data: btoa(name) } });
      expect(await skep("config ls -q")).toContain(id);
      await skep(`config rm ${name}`);
      expect(await stored()).toBeUndefined();
      expect((await skep("node ls -q")).split("\n")).toHaveLength(HOSTS.length);
    }

    test.each(rounds)(
      "ten commands succeed while their $role $what, from $moment on",
      async ({ moment, name, role, ...fault }) => {
        await eventuallyPasses(async () => {
          const states = await cluster.docker(["node", "ls", "--format", "{{.Status}}"]);
          expect(states).toBe("Ready\nReady\nReady");
        });
        const leader = await cluster.leaderAmong(HOSTS);
        const victim =
          role === "leader" ? leader : others(leader).find((one) => one !== cluster.manager)!;
        if (victim === cluster.manager) cluster.manager = others(victim)[0]!;
        await laptop.reset(victim, fault.login);
        writeSite(name);

        const deployment = laptop.program("skep").start(DEPLOY);
        await deployment.waitForOutput(/Building/);
        const lose = async (): Promise<void> => {
          await deployment.waitForOutput(new RegExp(moment));
          await fault.begin?.(victim);
          onTestFinished(() => fault.end?.(victim));
          const { code, stderr, stdout } = await deployment.finished;
          expect(code, stdout + stderr).toBe(0);
          await expectSite(name);
        };
        const ends = await Promise.allSettled([lose(), changeService(name), changeConfig(name)]);
        for (const end of ends) if (end.status === "rejected") throw end.reason;

        const logins = laptop.count(LOGIN);
        expect(Math.max(...logins)).toBeLessThanOrEqual(COMMANDS_PER_ROUND);
        expect(logins.filter((count) => count > 0).length).toBeGreaterThan(1);
      },
    );
  });
});
