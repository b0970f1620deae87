// The hosts' own routes, which no network may overlap, and a data path that differs from the
// managers' network.

import { afterAll, beforeAll, expect, test } from "vitest";

import { useFaultsLab } from "../../e2e/cluster/labs.js";
import { getPage, type Host } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import type { DockerCommand } from "../../setup/docker-command.js";
import { describeWithLab } from "../../setup/requirements.js";

const HOSTS = ["host1", "host2"] as const;
const DATA = { host1: "10.77.0.1", host2: "10.77.0.2" } as const;
/** Tasks are chosen at random: one of two gets all of these once in two billion runs. */
const REQUESTS = 32;
const CONTAINER_OF_WEB = "docker ps --quiet --filter label=com.docker.swarm.service.name=web";

/** Serves its hostname, and the client's address at `/cgi-bin/who`. */
const SERVE = [
  "mkdir -p /cgi-bin",
  "printf '#!/bin/sh\\necho; echo $REMOTE_ADDR\\n' > /cgi-bin/who",
  "chmod +x /cgi-bin/who",
  "hostname > /index.html",
  "exec httpd -f -p 80 -h /",
].join("; ");

describeWithLab("hosts with their own routes", () => {
  const cluster = useFaultsLab({ managers: 0 });
  let docker: DockerCommand;

  beforeAll(async () => {
    for (const host of HOSTS)
      await on(
        host,
        `ip address add ${DATA[host]}/24 dev eth0 && ip route add 10.240.0.0/14 via 10.77.0.9`,
      );
    docker = cluster.dockerOn("host1");
    const address = cluster.lab.host("host1").address;
    const init = ["swarm", "init", "--advertise-addr", address, "--data-path-addr", DATA.host1];
    await docker.output(init);
    await cluster.relaxFailureDetection();
    const token = await docker.output(["swarm", "join-token", "--quiet", "worker"]);
    const join = ["swarm", "join", "--data-path-addr", DATA.host2, "--token", token, address];
    await cluster.dockerOn("host2").output(join);
  });

  afterAll(async () => {
    for (const host of HOSTS)
      await on(host, `ip route delete 10.240.0.0/14; ip address delete ${DATA[host]}/24 dev eth0`);
  });

  const on = (host: Host, script: string): Promise<string> =>
    cluster.run(host, ["sh", "-c", script]);

  test("no network's subnet overlaps a host's route", async () => {
    const subnet = ["network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}"];
    expect(await docker.output([...subnet, "ingress"])).toMatch(/^10\.24[4-9]\./);
    await eventuallyPasses(async () => {
      const routes = await on("host1", "skep node inspect host2");
      expect(JSON.parse(routes)).toMatchObject([
        { Description: { Network: { DataPathAddr: DATA.host2 } } },
      ]);
      expect(routes).toContain("10.240.0.0/14");
    });
    await docker.output(["network", "create", "-d", "overlay", "front"]);
    expect(await docker.output([...subnet, "front"])).toMatch(/^10\.24[4-9]\./);
    const create = ["network", "create", "-d", "overlay", "--subnet", "10.241.0.0/24", "taken"];
    const { code, stderr } = await docker.run(create);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(
        /invalid subnet 10\.241\.0\.0\/24: it overlaps the route of node host[12] to 10\.240\.0\.0\/14/,
      ),
    ]);
  });

  test("added and deleted routes are reported soon", async () => {
    const create = ["network", "create", "-d", "overlay", "--subnet", "10.250.7.0/24", "later"];
    const routes = async (): Promise<string> => await on("host1", "skep node inspect host2");
    await on("host2", "ip route add 10.250.0.0/18 via 10.77.0.9");
    await eventuallyPasses(async () => expect(await routes()).toContain("10.250.0.0/18"));
    expect(await docker.run(create)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("it overlaps the route of node host2 to 10.250.0.0/18"),
    });
    await on("host2", "ip route delete 10.250.0.0/18");
    await eventuallyPasses(async () => expect(await routes()).not.toContain("10.250.0.0/18"));
    await docker.output(create);
    await docker.output(["network", "rm", "later"]);
  });

  test("traffic between tasks uses the data path", async () => {
    const create = ["service", "create", "--detach", "--no-resolve-image", "--name", "web"];
    const on2 = ["--network", "front", "--network", "six", "--mode", "global"];
    const six = ["network", "create", "-d", "overlay", "--ipv6", "--subnet", "fd00:77::/64", "six"];
    await docker.output(six);
    const published = ["--publish", "8080:80", "--stop-signal", "KILL"];
    await docker.output([...create, ...on2, ...published, "skep/busybox:1", "sh", "-c", SERVE]);
    await cluster.converged();
    await cluster.allListen("web", "front");
    for (const host of HOSTS) {
      const container = await on(host, CONTAINER_OF_WEB);
      const other = host === "host1" ? DATA.host2 : DATA.host1;
      expect(await on(host, "ip -details link show type vxlan")).toContain(`local ${DATA[host]}`);
      expect(await on(host, "bridge fdb show")).toContain(`dst ${other}`);
      const ask = `${getPage("web")};`.repeat(REQUESTS);
      const names = (await on(host, `docker exec ${container} sh -c "${ask}"`)).split("\n");
      expect(new Set(names).size).toBe(2);
    }
  });

  test("a port with the option local keeps the client's address on hosts with tasks", async () => {
    const [first, second] = cluster.lab.hosts;
    const ask = `curl -s http://${first!.address}:8080/cgi-bin/who`;
    expect(await on("host2", ask)).not.toContain(second!.address);
    const update = ["service", "update", "--detach", "--label-add"];
    await docker.output([...update, "skep.publish.local=8080", "web"]);
    await eventuallyPasses(async () => {
      expect(await on("host2", ask)).toContain(second!.address);
    });
    const { stderr } = await docker.run([...update, "skep.publish.local=web", "web"]);
    expect(stderr).toContain("must be a list of published ports such as 8080,53/udp");
  });

  test("a trace shows the rule, the path and the answer, over IPv6 too", async () => {
    const traced = await on("host1", "skep network trace web web.front:80");
    expect(traced).toMatch(/name {5}10\.\S+ is the virtual address of service web on front/);
    expect(traced).toMatch(/task .*: same host, over the bridge skep\d+\n/);
    expect(traced).toMatch(/task .*: host2 \(10\.77\.0\.2\), .* the VXLAN device skvx\d+/);
    expect(traced).toMatch(/rule .*table skep_vip: \S+ to 10\.\S+, 10\.\S+, chosen at random/);
    expect(traced.match(/: connected, \d+ ms, sent from 10\./g)).toHaveLength(3);
    const refused = await on("host1", "skep network trace web web.front:81");
    expect(refused.match(/: connection refused: the port is closed/g)).toHaveLength(3);

    const inspect = ["service", "inspect", "--format", "{{json .Endpoint.VirtualIPs}}", "web"];
    const [, vip = ""] = /"(fd00:77::\d+)\/64"/.exec(await docker.output(inspect)) ?? [];
    const six = await on("host1", `skep network trace web ${vip}:80`);
    expect(six.match(/: connected, \d+ ms, sent from fd00:77::/g)).toHaveLength(3);
    const container = await on("host1", CONTAINER_OF_WEB);
    const lookup = `docker exec ${container} nslookup -type=aaaa tasks.web.six`;
    expect((await on("host1", lookup)).match(/Address: fd00:77::/g)).toHaveLength(2);
  });
});
