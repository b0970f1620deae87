// `skep cluster` on fresh hosts with systemd, sshd and sudo. Each test goes on from the one before.
import { afterAll, beforeAll, expect, test } from "vitest";

import { ensureImage, IMAGE } from "../../../deploy/provision/image.mjs";
import {
  BLOCK,
  expectRefusal,
  expectSuccess,
  LOGINS,
  NAMES,
  nodes,
  THREE_MANAGERS,
  traces,
  UNBLOCK,
} from "../../e2e/cluster-set-up.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { PrivateSystem } from "../../e2e/private-system.js";
import { SSH_PASSWORD, SshHosts } from "../../e2e/ssh-hosts.js";
import { condaObstacle, DOCKER_29, provideConda } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";
import { revealed } from "../../setup/revealed.js";

const LONG = { timeout: 15 * 60_000 };
const CLOSE_HTTP = `nft 'table inet own { chain in { type filter hook input priority 0; tcp dport 80 drop; }; }'`;

const obstacle = PrivateSystem.obstacle ?? PrivateSystem.dockerObstacle ?? condaObstacle(DOCKER_29);

describeIf("skep cluster on three fresh hosts", obstacle, () => {
  let hosts: SshHosts;

  beforeAll(async () => {
    hosts = await SshHosts.start(3);
  }, LONG.timeout);
  afterAll(() => hosts[Symbol.asyncDispose]());

  test("up names a blocked port or a wrong password, and changes nothing", LONG, async () => {
    await hosts.on("host3", BLOCK);
    await expectRefusal(
      hosts,
      () => hosts.cluster("up", ...LOGINS),
      /^admin@host1 cannot reach admin@host3 at 192.0.2.3 on 4789\/udp: allow this port from 192.0.2.1 .*\nNothing was changed.\n$/,
    );
    await hosts.on("host3", UNBLOCK);
    await expectRefusal(
      hosts,
      () => hosts.skep.run(["cluster", "up", "--sudo-password-file", "-", ...LOGINS], "wrong\n"),
      /^admin@host1 has refused the password for sudo\n$/,
    );
    await expectRefusal(
      hosts,
      () => hosts.skep.run(["cluster", "up", ...LOGINS]),
      /needs a password for sudo/,
    );
    await expectRefusal(
      hosts,
      () => hosts.cluster("up", "admin@host1", "nobody@host2"),
      /cannot log in to nobody@host2: .*Permission denied/,
    );
    await expectRefusal(
      hosts,
      () => hosts.cluster("up", "admin@host1", "admin@192.0.2.1"),
      /same host name, host1/,
    );
  });

  test("up asks at a terminal, and gives three ready managers", LONG, async () => {
    const up = hosts.skep.startInTerminal([
      "cluster",
      "up",
      "--node",
      "own",
      "--name",
      "shop",
      ...LOGINS,
    ]);
    await up.waitForOutput(/Password for sudo on admin@host1: /);
    up.send(`${SSH_PASSWORD}\n`);
    await up.waitForOutput(
      /start Docker, install Skep, .*join the cluster shop as a manager\r\n.*Go on\?/s,
    );
    up.send("y\n");
    const output = expectSuccess(await up.finished);
    expect(await nodes(hosts)).toMatch(THREE_MANAGERS);
    expect(output).not.toContain("sesame");

    const docker = `${await provideConda(DOCKER_29)}/bin/docker`;
    const [, words = ""] = /docker (context create .*)\r/.exec(output) ?? [];
    await hosts.program(docker).output(words.split(" "));
    const listed = await hosts.program(docker).output(["--context", "shop", "node", "ls", "-q"]);
    expect(listed.split("\n")).toHaveLength(3);
  });

  test("tokens and the password are in no command line and no log", async () => {
    const logs = await Promise.all([
      hosts.program("cat").output(["/run/ssh.log", "/run/home/.config/skep/contexts.json"]),
      ...NAMES.map((name) => hosts.on(name, "cat /run/sudo.log; journalctl --no-pager")),
    ]);
    for (const log of logs) expect(log).toContain("until [");
    expect(revealed(logs.join(), "SWMTKN", "sesame")).toEqual([]);
  });

  test("up changes nothing the second time", LONG, async () => {
    const before = await traces(hosts);
    expect(expectSuccess(await hosts.cluster("up", ...LOGINS))).toContain("nothing to change");
    expect(await traces(hosts)).toEqual(before);
    expect(await hosts.skep.output(["context", "ls", "--format", "{{.Name}} {{.Current}}"])).toBe(
      "default false\nshop true",
    );
  });

  test("check tests the ports that the cluster has in use", LONG, async () => {
    for (const name of NAMES) await ensureImage(hosts.host(name).dockerSocket);
    const web = [
      "--name",
      "web",
      "--mode",
      "global",
      "--publish",
      "8080:80",
      "--stop-signal",
      "KILL",
    ];
    await hosts.skep.output([
      "service",
      "create",
      "--no-resolve-image",
      ...web,
      IMAGE,
      "httpd",
      "-f",
    ]);
    expect(await hosts.on("host3", "ss --udp --listening --numeric")).toContain(":4789");
    expect(expectSuccess(await hosts.cluster("check"))).toContain(
      "hosts: ok\nports: ok\nnodes: ok\ncertificates: ok\nmanagers: 1 of 3 may fail now\nports 80 and 443: ok\n",
    );
    await hosts.on("host3", BLOCK);
    await hosts.skep.output([
      "client-cert",
      "create",
      "--role",
      "viewer",
      "--expiry",
      "336h2s",
      "--output",
      "/run/bob",
      "bob",
    ]);
    await eventuallyPasses(async () =>
      expect((await hosts.skep.run(["status"])).stdout).toContain("client bob"),
    );
    await expectRefusal(
      hosts,
      () => hosts.cluster("check"),
      /^admin@host1 cannot reach admin@host3 at 192.0.2.3 on 4789\/udp: .*\nThe certificate of the client bob expires .*\n$/,
    );
    await hosts.on("host3", UNBLOCK);
  });

  test(
    "check names a closed port 80, and fails for it only once a route exists",
    LONG,
    async () => {
      const finding = /cannot reach host2 at \S+ on 80\/tcp \(timeout\)/;
      await hosts.skep.output(["client-cert", "revoke", "bob"]);
      await hosts.on("host2", CLOSE_HTTP);
      const output = expectSuccess(await hosts.cluster("check"));
      expect(output).toContain("ports 80 and 443: 1 closed");
      expect(output).toMatch(finding);
      // This image is on the hosts, and its routers fail.
      await hosts.skep.output(["router", "update", "--image", IMAGE]);
      const flags = ["--name=site", "--replicas=0", "--route=a.test:80", "--no-resolve-image"];
      await hosts.skep.output(["service", "create", "--detach", ...flags, IMAGE]);
      await eventuallyPasses(async () =>
        expect(await hosts.skep.output(["router", "ls"])).toContain("host2"),
      );
      expect(await hosts.cluster("check")).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(finding),
      });
      await hosts.skep.output(["service", "rm", "site"]);
      await hosts.on("host2", UNBLOCK);
    },
  );

  test("commands go through another manager while the first host is away", LONG, async () => {
    await hosts.on("host1", "ip link set eth0 down");
    await eventuallyPasses(async () =>
      expect(await nodes(hosts)).toContain("host1 Down Unreachable"),
    );
    expect(await hosts.cluster("check")).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("managers: none of 3 may fail now"),
      stderr: expect.stringContaining("cannot log in to admin@host1"),
    });
    await hosts.on("host1", "ip link set eth0 up; ip route add default via 192.0.2.254");
    await eventuallyPasses(async () => expect(await nodes(hosts)).toMatch(THREE_MANAGERS));
  });

  test("add installs Docker from the distribution, and Skep without apt", LONG, async () => {
    for (const number of [4, 5]) await hosts.addHost(number);
    await hosts.removeDocker("host4");
    await hosts.on("host5", "rm /usr/bin/apt-get");
    const output = expectSuccess(await hosts.cluster("add", "admin@host4", "admin@host5"));
    expect(output).toMatch(
      /admin@host4 .*: install Docker, install Skep, .*join the cluster shop as a worker/,
    );
    expect(await nodes(hosts)).toMatch(/\nhost4 Ready ?\nhost5 Ready$/);
    const engines = await hosts.skep.output(["node", "ls", "--format", "{{.EngineVersion}}"]);
    expect(engines).not.toContain("process");
    expect(await hosts.on("host5", "dpkg --get-selections skep 2>/dev/null")).toBe("");
  });

  test(
    "remove stops at a volume that exists only there, and leaves nothing of Skep",
    LONG,
    async () => {
      await hosts.on("host2", "docker volume create orders");
      await eventuallyPasses(async () => {
        expect(await hosts.skep.output(["volume", "ls"])).toContain("orders");
      });
      await expectRefusal(
        hosts,
        () => hosts.cluster("remove", "host2"),
        /the volume orders exists only on host2: move it/,
      );
      await hosts.skep.output(["volume", "move", "--to", "host3", "orders"]);
      expect(await hosts.skep.output(["volume", "ls"])).toMatch(/^VOLUME.*\norders +host3 .*$/);
      expectSuccess(await hosts.cluster("remove", "host2", "admin@host5"));
      expect(await nodes(hosts)).toMatch(/^host1 Ready \w+\nhost3 Ready \w+\nhost4 Ready$/);
      for (const name of ["host2", "host5"]) {
        expect(
          hosts
            .host(name)
            .changes()
            .filter((path) => /skep/.test(path) && !path.startsWith("/var/lib/systemd")),
        ).toEqual([]);
        expect(
          await hosts.on(
            name,
            "docker ps --all --quiet; pgrep -f '^/usr/lib/skep/node' || :; nft list tables | grep skep || :",
          ),
        ).toBe("");
      }
    },
  );

  test("a host of another cluster is never taken out of it", LONG, async () => {
    expectSuccess(await hosts.cluster("up", "--name", "other", "admin@host2"));
    await hosts.skep.output(["context", "use", "shop"]);
    const other = /^admin@host2 is in another cluster, /;
    await expectRefusal(hosts, () => hosts.cluster("add", "admin@host2"), other);
    await expectRefusal(hosts, () => hosts.cluster("up", ...LOGINS), other);
    await expectRefusal(
      hosts,
      () => hosts.cluster("up", "--name", "new", "admin@host5", "admin@host2"),
      other,
    );
    await hosts.skep.output(["context", "rm", "other"]);
    await expectRefusal(hosts, () => hosts.cluster("up", "admin@host2", "admin@host5"), other);
  });
});
