// `skep cluster reboot` and `remove` on three locked managers. Each test goes on from the one before.
import { readFileSync } from "node:fs";

import { beforeAll, expect, test } from "vitest";

import { BOOT_ID_FILE } from "../../../cli/cluster/host-scripts.js";
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import { runProgram } from "../../../deploy/lab/run-program.js";
import { IMAGE } from "../../../deploy/provision/image.mjs";
import { RESTIC } from "../../backups/restic-image.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { RebootingHosts } from "../../e2e/rebooting-hosts.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const NAMES = ["host1", "host2", "host3"];
const LONG = { timeout: 15 * 60_000 };
const SERVICES = {
  web: "--replicas 3",
  members:
    "--replicas 3 --replicas-max-per-node 1 --min-available 2 --ready-cmd true --label skep.volumes.replicated=true --mount source=part,target=/part",
  files: "--mount source=files,target=/files",
  broken: "--constraint node.hostname==nowhere",
};
const COMPLETE = ["broken 0/1", "files 1/1", "members 3/3", "web 3/3"];

let lab: Laboratory;
let hosts: RebootingHosts;

const skep = (line: string, ...rest: string[]) => hosts.skep.output([...line.split(" "), ...rest]);
const lines = async (line: string) => (await skep(line)).split("\n").toSorted();
const nodesOf = (service: string) =>
  lines(`service ps -f desired-state=running --format {{.Node}} ${service}`);
const availability = (host: string) => skep(`node inspect -f {{.Spec.Availability}} ${host}`);
const replicas = async () =>
  (await skep("service ls --format", "{{.Name}} {{.Replicas}}")).match(/^\w+ \S+/gm);
const on = (host: string, script: string) => lab.exec(host, ["sh", "-c", script]);

async function failure(line: string, ...rest: string[]): Promise<string> {
  const { code, stderr, stdout } = await hosts.skep.run([...line.split(" "), ...rest]);
  expect(code, stdout + stderr).toBe(1);
  return stderr;
}

describeWithLab("skep cluster reboot", () => {
  describeIf("over SSH", condaObstacle(RESTIC), () => {
    const cluster = useOwnLab({ hosts: 3, managers: 3 });

    beforeAll(async () => {
      lab = cluster.lab;
      hosts = await RebootingHosts.start(lab, NAMES);
      await skep("swarm update --autolock --silence-limit 20s --election-tick 30");
      for (const [name, flags] of Object.entries(SERVICES))
        await skep(
          `service create -d --no-resolve-image --stop-signal SIGKILL --name ${name} ${flags} ${IMAGE} sleep 9999`,
        );
      await eventuallyPasses(async () => expect(await replicas()).toEqual(COMPLETE));
      await skep("exec files -- sh -c", "echo honey >/files/jar");
    }, LONG.timeout);

    test("a login has only the stand-ins of this machine's reboot", async () => {
      const script = `grep -c /run/power /bin/systemctl; command -v reboot shutdown; setpriv --dump | grep -c sys_boot; test -w /usr/lib || echo read-only; cat ${BOOT_ID_FILE}`;
      const output = await runProgram([hosts.ssh, "host1", script]);
      expect(output).toMatch(/^1\n0\nread-only\n/);
      expect(output).not.toContain(readFileSync(BOOT_ID_FILE, "utf8").trim());
    });

    test("plans, and refuses what could never proceed", LONG, async () => {
      const plan = await skep("cluster reboot --plan");
      expect(plan.match(/INTERRUPTED: \w+/g)).toEqual(["INTERRUPTED: files"]);
      expect(plan).toContain("the service broken runs 0 of 1 tasks already");
      await skep("service update -d --min-available 3 members");
      expect(await failure("cluster reboot")).toMatch(
        /members needs 3 ready tasks.*Nothing was changed/s,
      );
      await skep("service update -d --min-available 2 members");
      expect(await failure("cluster reboot host9")).toContain('"host9" is no host');
      expect(await lines("node ls --format {{.Availability}}")).toEqual([
        "Active",
        "Active",
        "Active",
      ]);
    });

    test("stops at a command that asks, and at a host that does not reboot", LONG, async () => {
      await skep("node update --availability pause host2");
      expect(
        await failure("cluster reboot host2 --run", "echo 'Sure?'; read answer; true"),
      ).toMatch(/stopped at host2.*status 1:\nSure\?/s);
      await on("host2", "echo 'echo inhibited; exit 1' >/run/before-reboot");
      expect(await failure("cluster reboot")).toContain("host2 has refused to reboot: inhibited");
      await on("host2", "echo 'exit 0' >/run/before-reboot");
      expect(await failure("cluster reboot --timeout 10s")).toContain("it has not rebooted");
      await on("host2", "rm /run/before-reboot");
      expect([hosts.reboots, await availability("host2")]).toEqual([[], "drain"]);
    });

    test("refuses a second run, and continues after Ctrl-C", LONG, async () => {
      const first = hosts.skep.start(["cluster", "reboot"]);
      let second = "";
      hosts.whileOff = async () => {
        if (hosts.reboots.length !== 2) return;
        second = await failure("cluster reboot");
        first.kill("SIGINT");
      };
      const { code, stderr } = await first.finished;
      expect(code, stderr).toBe(130);
      expect(second).toContain("another `skep cluster reboot` is running");
      await hosts.booted;
      expect(await skep("cluster reboot")).toContain("host2: rebooted by the earlier run");
      expect(hosts.reboots.splice(0).toSorted()).toEqual(NAMES);
      expect(await Promise.all(NAMES.map(availability))).toEqual(["active", "pause", "active"]);
      expect(await replicas()).toEqual(COMPLETE);
    });

    test("starts anew, runs the command, takes a volume along, and rebalances", LONG, async () => {
      await skep("node update --availability active host2");
      const served: string[] = [];
      hosts.whileOff = () =>
        eventuallyPasses(async () => void served.push(await skep("exec files -- cat /files/jar")));
      const command = `test -z "$(docker -H unix:///run/docker.sock ps -q)"; rm /run/before-reboot`;
      for (const name of NAMES) await on(name, "echo 'exit 1' >/run/before-reboot");
      await skep("cluster reboot --take-volumes --run", command);
      hosts.whileOff = () => Promise.resolve();
      expect(hosts.reboots.splice(0).toSorted()).toEqual(NAMES);
      expect(served).toEqual(["honey", "honey", "honey"]);
      expect(await nodesOf("web")).toEqual(NAMES);
    });

    test(
      "remove gives up a member's volume, but no single one and no second member",
      LONG,
      async () => {
        const [home = ""] = await nodesOf("files");
        expect((await failure(`cluster remove ${home}`)).match(/the volume \w+/g)).toEqual([
          "the volume files",
        ]);
        const remove = () => skep(`cluster remove --take-volumes ${home}`);
        const { context } = hosts;
        expect(await remove()).toContain("members: a task waits for a new host");
        // As after an interruption that has left only the context to do.
        await hosts.store(context);
        expect(await remove()).toContain("members: a task waits for a new host");
        expect(await skep("exec files -- cat /files/jar")).toBe("honey");
        const [next = ""] = await nodesOf("files");
        expect(await failure(`cluster remove --discard-volumes ${next}`)).toContain(
          "members needs 2 ready tasks",
        );
      },
    );

    test("reboots one of two managers, and the only one, which stays drained", LONG, async () => {
      const [one = "", other = ""] = await lines("node ls --format {{.Hostname}}");
      await skep(`node drain --wait --ignore-min-available ${one}`);
      expect(await skep(`cluster reboot ${one}`)).toContain("one of the two managers reboots");
      await skep(`node demote ${other}`);
      await eventuallyPasses(async () => expect(await skep("swarm raft")).not.toContain(other));
      expect(await skep("cluster reboot --ignore-min-available")).toContain(
        "the only manager reboots",
      );
      expect([hosts.reboots, await availability(one)]).toEqual([[one, other, one], "drain"]);
    });
  });
});
