// A host whose firewall or address changes repairs its network, or says that it cannot.
import { readFileSync } from "node:fs";

import { beforeAll, expect, test } from "vitest";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";

const GUIDE = readFileSync(new URL("../../../docs/reference/firewall.md", import.meta.url), "utf8");
const RULES = "{ iptables-save; ip6tables-save; } | grep ^-A";

function request(address: string, port: number): string {
  return `printf 'GET /index.html HTTP/1.0\\r\\n\\r\\n' | nc -w 2 ${address} ${port} | tail -n 1`;
}

describeWithLab("a host", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 3 });
  const shell = (host: Host, script: string) => cluster.run(host, ["sh", "-ec", script]);
  const nodeOf = (host: Host) => cluster.get<Node>(`/nodes/${host}`);
  const networkOf = async (host: Host) => (await nodeOf(host)).Description.Network ?? {};

  beforeAll(async () => {
    await serveOnNewNetwork("web", [
      "--mode=global",
      "--hostname={{.Node.Hostname}}",
      "--publish=8080:80",
      "--publish=mode=host,published=8081,target=80",
    ]);
    await cluster.converged();
  });

  async function serveOnNewNetwork(name: string, flags: readonly string[]): Promise<void> {
    await cluster.docker(["network", "create", "-d", "overlay", name]);
    await cluster.serve(name, [`--network=${name}`, "--stop-signal=KILL", ...flags]);
  }

  /** Expects that these hosts, and no other, answer the script in the task on `from`. */
  async function expectAnswers(from: Host, script: string, hosts: readonly Host[]): Promise<void> {
    await eventuallyPasses(async () => {
      const tasks = await cluster.containersOf("web", "web");
      const task = tasks.find(({ host }) => host === from)!;
      const answers = await cluster.within(task, `for i in 1 2 3; do echo "<$(${script})>"; done`);
      expect(new Set(answers.split("\n"))).toEqual(new Set(hosts.map((host) => `<${host}>`)));
    });
  }

  const expectBackends = (hosts: readonly Host[]) =>
    expectAnswers("host1", request(ADDRESS_OF.host1, 8080), hosts);
  const expectOutside = () => expectAnswers("host2", request(ADDRESS_OF.host1, 8081), ["host1"]);

  async function expectNoFirewallFault(): Promise<void> {
    await eventuallyPasses(async () =>
      expect((await networkOf("host2")).FirewallFault).toBeUndefined(),
    );
  }

  async function moveHost3(...addresses: string[]): Promise<void> {
    const additions = addresses.map((address) => `address add ${address}/24 dev eth0\n`);
    await shell(
      "host3",
      `ip -4 address flush dev eth0; echo "${additions.join("")}" | ip -batch -`,
    );
  }

  async function expectHost3At(address: string): Promise<void> {
    await eventuallyPasses(async () => {
      expect(await nodeOf("host3")).toMatchObject({
        Status: { State: "ready", Addr: address },
        ManagerStatus: { Reachability: "reachable", Addr: `${address}:2377` },
      });
    });
    await expectBackends(HOSTS);
  }

  test("restores Docker's rules after a flush, so that new networks work", async () => {
    for (const host of HOSTS) {
      const before = await shell(host, RULES);
      await shell(host, "nft flush ruleset");
      await eventuallyPasses(async () => expect(await shell(host, RULES)).toBe(before));
    }
    await expectOutside();
    await serveOnNewNetwork("second", ["--mode=global"]);
    await eventuallyPasses(async () =>
      expect(await cluster.containersOf("second", "second")).toHaveLength(3),
    );
  });

  test("reports a chain that forwards nothing, with commands that open it", async () => {
    await shell(
      "host2",
      "nft 'add table inet filter; add chain inet filter forward { type filter hook forward priority 0; policy drop; }'",
    );
    const { Remedy } = await eventually(
      "a fault",
      async () => (await networkOf("host2")).FirewallFault,
    );
    for (const [, command = ""] of Remedy.matchAll(/`sudo (.*?)`/g)) await shell("host2", command);
    await expectNoFirewallFault();
    await expectOutside();
  });

  test("works with the nftables.conf of the guide", async () => {
    const [, file = ""] = /```nft\n(.*?)```/s.exec(GUIDE)!;
    for (const host of HOSTS) await shell(host, `nft -f - <<'END'\n${file}END`);
    await expectOutside();
    await expectBackends(HOSTS);
  });

  test("restores Docker's rules after a flush that skepd did not see", async () => {
    const dockersRules = `(${RULES}) | grep -v SKEP`;
    const before = await shell("host2", dockersRules);
    await cluster.lab.stop("host2", "skepd");
    await shell("host2", "nft flush ruleset");
    await cluster.lab.start("host2", "skepd");
    await eventuallyPasses(async () => expect(await shell("host2", dockersRules)).toBe(before));
    await expectOutside();
    await serveOnNewNetwork("third", ["--constraint=node.hostname==host2"]);
    await cluster.converged();
    await expectNoFirewallFault();
  });

  test("asks for a restart of Docker if a container has ended during such a flush", async () => {
    await cluster.lab.stop("host2", "skepd");
    await shell("host2", "docker kill $(docker ps --quiet --filter name=third)");
    await shell("host2", "nft flush ruleset");
    await cluster.lab.start("host2", "skepd");
    const { Remedy } = await eventually(
      "a fault",
      async () => (await networkOf("host2")).FirewallFault,
    );
    expect(Remedy).toContain("systemctl restart docker");
    await cluster.lab.stop("host2", "dockerd");
    await cluster.lab.start("host2", "dockerd");
    await expectNoFirewallFault();
    await cluster.converged();
  });

  test("gets no tasks and no traffic while it has no address to follow", async () => {
    await moveHost3("192.168.77.33", "192.168.77.34");
    const { Cause } = await eventually("a fault", async () => (await networkOf("host3")).Fault);
    expect(Cause).toContain(ADDRESS_OF.host3);
    await expectBackends(["host1", "host2"]);
    await serveOnNewNetwork("fourth", ["--replicas=3"]);
    await eventuallyPasses(async () =>
      expect(await cluster.containersOf("fourth", "fourth")).toHaveLength(3),
    );
  });

  test("follows a new address, with and without a restart of skepd", async () => {
    await moveHost3("192.168.77.33");
    await expectHost3At("192.168.77.33");
    await cluster.lab.stop("host3", "skepd");
    await moveHost3(ADDRESS_OF.host3);
    await cluster.lab.start("host3", "skepd");
    await expectHost3At(ADDRESS_OF.host3);
  });
});
