// Moves five services from a Docker Swarm to Skep on the same three hosts, while each gets requests,
// and returns them as stack files. Without IPVS in this kernel, a Docker Swarm can publish ports only
// with `mode=host`.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { skepOn } from "../../e2e/skep-on.js";
import { requestCommand } from "../../network/requests.js";
import type { CommandLine } from "../../setup/command-line.js";
import { describeWithLab } from "../../setup/requirements.js";

const HOSTS = ["host1", "host2", "host3"] as const;
const MANAGER = "192.168.77.1";

/** Each on one host, at a port of its own. */
const SHOP = ["web", "api", "cart"] as const;
const BLOG = ["images", "comments"] as const;
const PORT_OF = new Map([...SHOP, ...BLOG].map((name, index) => [name, 8001 + index]));
const HOST_NUMBER_OF = new Map([...SHOP, ...BLOG].map((name, index) => [name, 1 + (index % 3)]));

function stackFile(names: readonly (typeof SHOP | typeof BLOG)[number][]): string {
  const service = (name: (typeof names)[number]): string => `
  ${name}:
    image: skep/busybox:1
    command: ["sh", "-c", "hostname > /index.html; exec httpd -f -p 80 -h /"]
    stop_signal: KILL
    networks: [default, front]
    configs: [{ source: site, target: /site }]
    ports: [{ target: 80, published: ${PORT_OF.get(name) ?? 0}, mode: host }]
    deploy:
      update_config: { monitor: 500ms }
      placement: { constraints: [node.hostname == host${HOST_NUMBER_OF.get(name) ?? 0}] }`;
  return `version: "3.8"
services:${names.map(service).join("")}
networks: { front: { external: true, name: front } }
configs: { site: { file: ./site } }
`;
}

describeWithLab("a Docker Swarm with five services", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 0 });

  async function formSwarms(swarm: CommandLine, skep: CommandLine): Promise<void> {
    await swarm.output(["swarm", "init", "--advertise-addr", MANAGER]);
    // The Docker Swarm has 2377/tcp; the kernel shares 4789/udp.
    const taken = await skep.run(["swarm", "init"]);
    expect(taken.stderr).toContain("TCP port 2377 is in use by dockerd");
    const listen = ["--listen-addr", "0.0.0.0:2378"];
    await skep.output(["swarm", "init", ...listen]);
    const [token, skepToken] = await Promise.all(
      [swarm, skep].map((one) => one.output(["swarm", "join-token", "--quiet", "worker"])),
    );
    await Promise.all(
      HOSTS.slice(1).flatMap((host) => [
        cluster.engineOn(host).output(["swarm", "join", "--token", token ?? "", `${MANAGER}:2377`]),
        cluster
          .skepOn(host)
          .output([...["swarm", "join", ...listen, "--token", skepToken ?? "", `${MANAGER}:2378`]]),
      ]),
    );
  }

  async function specsIn(swarm: CommandLine): Promise<unknown> {
    const ids = (await swarm.output(["service", "ls", "--quiet"])).split("\n").toSorted();
    return JSON.parse(
      `[${(await swarm.output(["service", "inspect", "--format", "{{json .Spec}},", ...ids])).slice(0, -1)}]`,
    );
  }

  async function replicasIn(swarm: CommandLine): Promise<string[]> {
    return (await swarm.output(["service", "ls", "--format", "{{.Replicas}}"])).split("\n");
  }

  /** Both swarms have networks now, on the same UDP port: that of Docker still spans hosts. */
  async function expectOverlay(): Promise<void> {
    const [client, server] = [cluster.engineOn("host1"), cluster.engineOn("host2")];
    const [images, comments] = await Promise.all([
      client.output(["ps", "--quiet", "--filter", "name=blog_images"]),
      server.output(["ps", "--quiet", "--filter", "name=blog_comments"]),
    ]);
    const format = "{{.NetworkSettings.Networks.front.IPAddress}}";
    const address = await server.output(["inspect", "--format", format, comments]);
    const request = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 5 ${address} 80`;
    expect(await client.output(["exec", images, "sh", "-c", request])).toContain("200 OK");
  }

  test("is imported, handed over without a failed request, and exported", async () => {
    const { dir, lab } = cluster;
    const swarm = cluster.engineOn("host1");
    const skep = skepOn(lab.host("host1"));
    await formSwarms(swarm, skep);
    const folder = join(dir, "files");
    mkdirSync(folder);
    writeFileSync(join(folder, "site"), "five services\n");
    await swarm.output(["network", "create", "--driver", "overlay", "--attachable", "front"]);
    for (const [stack, names] of Object.entries({ shop: SHOP, blog: BLOG })) {
      const path = join(folder, `${stack}.yaml`);
      writeFileSync(path, stackFile(names));
      await swarm.output(["stack", "deploy", "--resolve-image", "never", "-c", path, stack]);
    }
    const all = new Array<string>(SHOP.length + BLOG.length);
    await eventuallyPasses(async () => {
      expect(await replicasIn(swarm)).toEqual(all.fill("1/1"));
    });
    const original = await specsIn(swarm);

    const importing = ["import", "--yes", "--from", `unix://${lab.host("host1").dockerSocket}`];
    await skep.output(importing);
    expect(await replicasIn(skep)).toEqual(all.fill("0/0"));

    const until = join(dir, "handed over");
    const url = [...PORT_OF]
      .map(([name, port]) => `http://192.168.77.${HOST_NUMBER_OF.get(name) ?? 0}:${port}/`)
      .join(" ");
    const load = lab.exec("host3", requestCommand({ url, count: 1e5, perSecond: 50, until }));
    for (const name of SHOP) await skep.output([...importing, "--service", `shop_${name}`]);
    await expectOverlay();
    await skep.output([...importing, "--stack", "blog"]);
    writeFileSync(until, "");
    const { answers, failures } = JSON.parse((await load).stdout) as {
      readonly answers: object;
      readonly failures: object;
    };
    expect(failures).toEqual({});
    // The old task of each service has answered, and the new one.
    expect(Object.keys(answers)).toHaveLength(2 * all.length);
    expect(await replicasIn(skep)).toEqual(all.fill("1/1"));
    for (const replicas of await replicasIn(swarm)) expect(replicas).toMatch(/\/0$/);
    // `api` runs on another host: the kernel shares the port of the overlay networks.
    const other = await lab.exec("host3", [
      "wget",
      "-qO-",
      `http://${MANAGER}:${PORT_OF.get("api") ?? 0}`,
    ]);
    expect(other.status).toBe(0);

    const exported = join(dir, "export");
    await skep.output(["export", "--output", exported]);
    for (const stack of ["shop", "blog"]) {
      const path = join(exported, `${stack}.yaml`);
      await swarm.output(["stack", "deploy", "--resolve-image", "never", "-c", path, stack]);
    }
    expect(await specsIn(swarm)).toEqual(original);
  });
});
