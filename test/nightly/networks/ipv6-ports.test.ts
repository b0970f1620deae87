/** Published ports on the IPv6 addresses of real hosts, with an application that knows only IPv4. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { type Host, WITH_NODE } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { LastingClient } from "../../network/lasting-client.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";

const HOSTS = ["host1", "host2"] as const;
/** Each host has two, so that an answer can come from the wrong one. */
const ADDRESSES = { host1: ["fd77::1", "fd77::11"], host2: ["fd77::2", "fd77::12"] } as const;

/** Greets on port 80 with its argument, and keeps TCP connections open. */
const SERVER = `
  const [name, address = "0.0.0.0", port = 80] = process.argv.slice(1);
  net.createServer((socket) => socket.on("error", () => {}).write(name)).listen(port, address);
  const udp = dgram.createSocket("udp4").bind(port);
  udp.on("message", (_, from) => udp.send(name, from.port, from.address));
  process.on("SIGTERM", () => process.exit());`;
/** Prints the greeting or the error. A connected UDP socket ignores answers from other addresses. */
const CLIENT = `
  const [host, port, protocol, limitMs] = process.argv.slice(1);
  const end = (text) => { console.log(String(text)); process.exit(); };
  const socket = protocol === "tcp" ? net.connect(port, host) : dgram.createSocket("udp6");
  socket.on("data", end).on("message", end).on("error", ({ code }) => end(code));
  if (protocol === "udp") socket.connect(port, host, () => socket.send("?"));
  setTimeout(end, limitMs, "timeout");`;

describeWithLab("published ports on IPv6", () => {
  const cluster = useOwnLab({ hosts: 2, managers: 1 });
  const sh = (host: Host, script: string) => cluster.run(host, ["sh", "-ec", script]);
  const ask = (from: Host, address: string, port: number, protocol = "tcp") => {
    const words = [address, port, protocol, patienceMs(3_000)].map(String);
    return cluster.run(from, [process.execPath, "-e", CLIENT, ...words]);
  };
  const expectAnswer = (answer: string, ...where: Parameters<typeof ask>) =>
    eventuallyPasses(async () => expect(await ask(...where), where.join(" ")).toBe(answer));
  const serve = (name: string, ...flags: string[]) =>
    cluster.serve(name, [...WITH_NODE, ...flags], [process.execPath, "-e", SERVER, name]);
  const both = (port: string): string[] =>
    ["tcp", "udp"].map((protocol) => `--publish=${port},target=80,protocol=${protocol}`);
  const proxies = async (): Promise<number> =>
    Number(await sh("host1", "pgrep -c -f 'dns-main[.]js' || true"));
  const dnsFile = (name: string): string =>
    join(cluster.dir, "host1", "skep", "network", "names", name);

  beforeAll(async () => {
    await cluster.relaxFailureDetection();
    for (const host of HOSTS)
      for (const address of ADDRESSES[host])
        await sh(host, `ip address add ${address}/64 dev eth0 nodad`);
    await serve("web", "--constraint=node.hostname==host2", ...both("published=8080"));
  });

  test.each(["tcp", "udp"])("the routing mesh answers %s on every address", async (protocol) => {
    for (const address of [...ADDRESSES.host1, "::1"])
      await expectAnswer("web", "host2", address, 8080, protocol);
    for (const address of [...ADDRESSES.host2, "::1"])
      await expectAnswer("web", "host1", address, 8080, protocol);
  });

  test("a port with mode=host answers too", async () => {
    await serve("own", "--mode=global", ...both("published=8081,mode=host"));
    for (const protocol of ["tcp", "udp"])
      for (const host of HOSTS) await expectAnswer("own", host, "::1", 8081, protocol);
    for (const address of ADDRESSES.host1) await expectAnswer("own", "host2", address, 8081);
    for (const address of ADDRESSES.host2) await expectAnswer("own", "host1", address, 8081);
    await cluster.docker(["service", "rm", "own"]);
  });

  test("a port that is bound to addresses answers there alone", async () => {
    const label = "--label=skep.publish.address=127.0.0.1:8082,[fd77::1]:8083,0.0.0.0:8084";
    await serve("bound", label, ...[8082, 8083, 8084].map((port) => `--publish=${port}:80`));
    await expectAnswer("bound", "host1", "127.0.0.1", 8082);
    await expectAnswer("bound", "host2", "fd77::1", 8083);
    await expectAnswer("bound", "host2", "192.168.77.1", 8084);
    for (const [address, port] of [
      ["::1", 8082],
      ["fd77::1", 8082],
      ["fd77::11", 8083],
      ["192.168.77.1", 8083],
      ["fd77::1", 8084],
    ] as const)
      expect(await ask("host1", address, port), `${address} ${port}`).toBe("ECONNREFUSED");
    await cluster.docker(["service", "rm", "bound"]);
  });

  test("a program of the host keeps its port on IPv6, and is never reached through the proxy", async () => {
    const start = (address: string, port: number): Promise<string> =>
      sh("host1", `${process.execPath} -e '${SERVER}' mine ${address} ${port} >/dev/null 2>&1 &`);
    await start("::", 8085);
    await start("0.0.0.0", 8086);
    await start("::", 8088);
    await expectAnswer("mine", "host2", "fd77::1", 8085);
    await expectAnswer("mine", "host2", "192.168.77.1", 8086);
    const label = "--label=skep.publish.address=127.0.0.1:8088";
    await serve("late", label, ...[8085, 8086, 8088].map((port) => `--publish=${port}:80`));
    await expectAnswer("late", "host2", "192.168.77.1", 8085);
    await expectAnswer("late", "host2", "fd77::1", 8086);
    expect(await ask("host2", "fd77::1", 8085)).toBe("mine");
    await eventuallyPasses(async () =>
      expect(readFileSync(dnsFile("dns-server.log"), "utf8")).toContain(
        "[::]:8085/tcp: EADDRINUSE",
      ),
    );
    // Ports of the proxy are not reported as those of a program, which operators cannot publish.
    await eventuallyPasses(async () => {
      const { Listening } = (await cluster.get<Node>("/nodes/host1")).Description.Ports ?? {};
      expect(Listening?.filter((port) => /^808\d.tcp/.test(port))).toEqual([
        "8086/tcp",
        "8088/tcp",
      ]);
    });
    // The moment in which a port has lost its rule, and the proxy still listens.
    await cluster.lab.stop("host1", "skepd");
    await sh("host1", "nft flush chain ip skep tcp_8086");
    expect(await ask("host2", "fd77::1", 8086)).toBe("ECONNRESET");
    await cluster.lab.start("host1", "skepd");
    await eventuallyPasses(() => cluster.docker(["service", "rm", "late"]).then(() => undefined));
    await expectAnswer("ECONNREFUSED", "host2", "fd77::1", 8086);
  });

  test("a range of 2,000 ports answers", async () => {
    await serve("range", "--publish=20000-20999:80", "--publish=20000-20999:80/udp");
    for (const protocol of ["tcp", "udp"])
      for (const port of [20_000, 20_999])
        await expectAnswer("range", "host2", "fd77::11", port, protocol);
    await cluster.docker(["service", "rm", "range"]);
    await expectAnswer("ECONNREFUSED", "host2", "fd77::11", 20_999);
  });

  test("a host without IPv6 serves IPv4, and answers once IPv6 is switched on", async () => {
    await sh("host2", "sysctl net.ipv6.conf.all.disable_ipv6=1");
    await eventuallyPasses(async () => expect(await sh("host2", "ss -Hlnut6 sport 8080")).toBe(""));
    await expectAnswer("web", "host1", "192.168.77.2", 8080);
    await sh("host2", "sysctl net.ipv6.conf.all.disable_ipv6=0");
    await sh("host2", "ip address add fd77::2/64 dev eth0 nodad");
    for (const protocol of ["tcp", "udp"])
      await expectAnswer("web", "host1", "fd77::2", 8080, protocol);
  });

  test("a connection outlives a restart and an upgrade of skepd", async () => {
    {
      await using client = new LastingClient(cluster.lab, { host: "host2" }, "fd77::1", 8080);
      await eventuallyPasses(async () => expect(client.answers).toHaveLength(1));
      await cluster.lab.kill("host1", "skepd");
      expect(await ask("host2", "fd77::1", 8080)).toBe("web");
      const record = JSON.parse(readFileSync(dnsFile("dns-server.json"), "utf8")) as {
        pid: number;
      };
      writeFileSync(dnsFile("dns-server.json"), JSON.stringify({ ...record, version: "0.0.1" }));
      await cluster.lab.start("host1", "skepd");
      await eventuallyPasses(async () => {
        const listeners = await sh("host1", "ss -Hlnutp");
        expect(listeners).toContain("[::]:8080");
        expect(listeners).not.toContain(`pid=${record.pid},`);
      });
      for (const protocol of ["tcp", "udp"])
        await expectAnswer("web", "host2", "fd77::1", 8080, protocol);
      expect(client.events).toMatchObject([{ kind: "answer" }]);
      expect(await proxies()).toBe(2);
    }
    await eventuallyPasses(async () => expect(await proxies()).toBe(1));
  });

  test("a connection to a lost task is reset", async () => {
    await using client = new LastingClient(cluster.lab, { host: "host1" }, "::1", 8080);
    await eventuallyPasses(async () => expect(client.answers).toHaveLength(1));
    await cluster.lose("host2");
    await eventuallyPasses(async () =>
      expect(client.events[1]).toMatchObject({ kind: "end", text: "ECONNRESET" }),
    );
  });

  test("a host that leaves the cluster closes its ports", async () => {
    await serve("last", "--publish=8087:80");
    await expectAnswer("last", "host1", "::1", 8087);
    await cluster.docker(["swarm", "leave", "--force"]);
    await expectAnswer("ECONNREFUSED", "host1", "::1", 8087);
    await eventuallyPasses(async () => expect(await proxies()).toBe(0));
  });
});
