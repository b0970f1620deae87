// `skep cluster` goes on where a killed command or a cut-off join has ended. Each test goes on from the one before.
import { afterAll, beforeAll, expect, test } from "vitest";

import {
  BLOCK,
  expectRefusal,
  expectSuccess,
  LOGINS,
  NAMES,
  nodes,
  THREE_MANAGERS,
  UNBLOCK,
} from "../../e2e/cluster-set-up.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { PrivateSystem } from "../../e2e/private-system.js";
import { SshHosts } from "../../e2e/ssh-hosts.js";
import { describeIf } from "../../setup/requirements.js";

const LONG = { timeout: 15 * 60_000 };

const obstacle = PrivateSystem.obstacle ?? PrivateSystem.dockerObstacle;

describeIf("skep cluster up that is killed at each step", obstacle, () => {
  let hosts: SshHosts;

  beforeAll(async () => {
    hosts = await SshHosts.start(3);
  }, LONG.timeout);
  afterAll(() => hosts[Symbol.asyncDispose]());

  /** Each is a line of progress, and a script that ends once the host is in the middle of that step. */
  const STEPS: readonly (readonly [RegExp, string?])[] = [
    [/host1: receiving the package/, "ls /var/lib/skep-setup.*/package.deb"],
    [/testing the ports/, "ss --udp --listening --numeric | grep :4789"],
    [/host1: installing Docker/, "pgrep -x dpkg"],
    [/host1: installing Skep/, "pgrep -x dpkg"],
    [/host1: creating the cluster/, "ls /var/lib/skep/certificates"],
    [/host2: joining/],
    // A join that has begun goes on without the command.
    [/host3: joining|nothing to change/],
  ];

  test("has the same result when it is repeated", LONG, async () => {
    await hosts.removeDocker("host1");
    const interrupted = hosts.skep.start(SshHosts.line("up", ...LOGINS));
    await interrupted.waitForOutput(/testing the ports/);
    await hosts.program("pkill").run(["-INT", "--full", "bundle/cli/main.js"]);
    expect(await interrupted.finished).toMatchObject({ code: 130, stderr: "" });
    for (const [line, midst = ":"] of STEPS) {
      const up = hosts.skep.start(SshHosts.line("up", ...LOGINS));
      await up.waitForOutput(line);
      await hosts.on(
        "host1",
        `timeout 120 sh -c 'until ${midst}; do sleep 0.02; done' >/dev/null 2>&1`,
      );
      await hosts.program("pkill").run(["-KILL", "--full", "bundle/cli/main.js"]);
      await up.finished;
    }
    expectSuccess(await hosts.cluster("up", ...LOGINS));
    expect(await nodes(hosts)).toMatch(THREE_MANAGERS);
    expect(expectSuccess(await hosts.cluster("check"))).toContain("1 of 3 may fail");
    for (const name of NAMES)
      expect(
        await hosts.on(name, "dpkg --audit; ls /var/lib | grep -x -e skep -e skep-setup.*"),
      ).toBe("skep");
  });

  test("commands name a stopped skepd, and what starts it", LONG, async () => {
    await hosts.on("host3", "systemctl stop skepd.socket skepd");
    const remedy = /admin@host3 has a skepd that needs attention: .*systemctl start skepd/;
    for (const words of [["check"], ["remove", "192.0.2.3"]] as const)
      expect((await hosts.cluster(words[0], ...words.slice(1))).stderr).toMatch(remedy);
    expect(await hosts.cluster("upgrade", "--plan")).toMatchObject({
      stdout: expect.stringContaining("admin@host3: install the same release again"),
      stderr: "",
    });
    await hosts.on("host3", "systemctl start skepd");
    await eventuallyPasses(async () => expect(await nodes(hosts)).toMatch(THREE_MANAGERS));
  });

  test("a manager whose join was cut off becomes one at the next attempt", LONG, async () => {
    await hosts.skep.output(["node", "demote", "host3"]);
    await eventuallyPasses(async () => {
      await hosts.on("host3", "skep swarm leave");
    });
    expect(expectSuccess(await hosts.cluster("remove", "--plan", "host2"))).toContain(
      "the cluster will have 1 manager",
    );
    await hosts.skep.output(["node", "rm", "--force", "host3"]);
    const token = await hosts.skep.output(["swarm", "join-token", "--quiet", "manager"]);
    await hosts.on(
      "host3",
      `${BLOCK.replace(/ip saddr.*4789/, "tcp dport 2377")}
        starts() { journalctl --unit skepd | grep -c 'state recovered'; }
        earlier=$(starts)
        skep swarm join --token ${token} 192.0.2.1:2377 >/dev/null 2>&1 &
        until [ "$(starts)" -gt "$earlier" ]; do sleep 0.1; done
        systemctl kill --signal KILL skepd; wait; ${UNBLOCK}`,
    );
    expect(await nodes(hosts)).toMatch(/Unknown|Down/);
    expect(expectSuccess(await hosts.cluster("add", "admin@192.0.2.3"))).toContain(
      "which an interrupted join has left",
    );
    expect(await nodes(hosts)).toMatch(THREE_MANAGERS);
    expect(expectSuccess(await hosts.cluster("add", "admin@host3"))).toContain("nothing to change");
  });

  test("a host that has joined again by hand can be removed", LONG, async () => {
    await hosts.skep.output(["node", "demote", "host3"]);
    await eventuallyPasses(async () => {
      await hosts.on("host3", "skep swarm leave");
    });
    await hosts.skep.output(["node", "rm", "--force", "host3"]);
    const token = await hosts.skep.output(["swarm", "join-token", "--quiet", "manager"]);
    await hosts.on("host3", `skep swarm join --token ${token} 192.0.2.1:2377`);
    await eventuallyPasses(async () => expect(await nodes(hosts)).toMatch(THREE_MANAGERS));
    expect(expectSuccess(await hosts.cluster("remove", "--plan", "host3"))).toContain("uninstall");
  });

  test("and is removed as a whole only with --force", LONG, async () => {
    await expectRefusal(
      hosts,
      () => hosts.cluster("remove", ...NAMES),
      /these are all hosts of the cluster/,
    );
    expectSuccess(await hosts.cluster("remove", "--force", ...NAMES));
    expect(await hosts.skep.output(["context", "ls", "--format", "{{.Name}}"])).toBe("default");
    for (const name of NAMES)
      expect(await hosts.on(name, "ls /var/lib /usr/bin --ignore skep-test-engine")).not.toContain(
        "skep",
      );
  });
});
