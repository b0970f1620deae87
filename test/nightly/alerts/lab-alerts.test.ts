// The alerts on the networks of a host fire when their reason is caused.
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { PrometheusServer } from "../../clients/prometheus-server.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { callApi } from "../../setup/api-client.js";
import { closedAddress } from "../../setup/closed-address.js";
import { describeWithLab } from "../../setup/requirements.js";

const HOST = "host1";
const SERVICE = ["service", "create", "--no-resolve-image", "--stop-signal", "SIGKILL"];
const NFT = '"$(command -v nft)"';

describeWithLab("the networks of a host", () => {
  const cluster = useOwnLab({ hosts: 1, managers: 1 });

  async function onHost(script: string): Promise<void> {
    const { status, stderr } = await cluster.lab.exec(HOST, ["sh", "-c", script]);
    expect({ status, stderr }).toMatchObject({ status: 0 });
  }

  /** Serves the host's metrics on this machine, which cannot reach its addresses. */
  async function forwardMetrics(): Promise<string> {
    const { skepSocket } = cluster.lab.host(HOST);
    const address = await closedAddress();
    const server = createServer((_request, response) => {
      callApi(skepSocket, { path: "/metrics" }).then(
        ({ headers, text }) =>
          response.writeHead(200, { "content-type": String(headers["content-type"]) }).end(text),
        () => response.destroy(),
      );
    });
    server.listen(Number(address.split(":")[1]), "127.0.0.1");
    onTestFinished(() => void server.close());
    return address;
  }

  test("raise an alert when names or the kernel's tables fail", async () => {
    const docker = cluster.dockerOn(HOST);
    await docker.output(["network", "create", "--driver", "overlay", "front"]);
    const command = ["skep/busybox:1", "sh", "-c", "while nslookup web; do sleep 1; done"];
    await docker.output([...SERVICE, "--name", "web", "--network", "front", ...command]);
    await using prometheus = await PrometheusServer.start([await forwardMetrics()]);
    await eventuallyPasses(async () => {
      expect(await prometheus.query("skep_dns_up == 1")).toHaveLength(1);
      const answers = await prometheus.query('skep_dns_responses_total{code="NOERROR"} > 0');
      expect(answers).toHaveLength(1);
      const passes = "skep_network_programming_duration_seconds_count > 0";
      expect(await prometheus.query(passes)).toHaveLength(1);
    });

    const names = join(cluster.lab.host(HOST).skepData, "network", "names", "dns-server.json");
    const { pid } = JSON.parse(readFileSync(names, "utf8")) as { readonly pid: number };
    await onHost(`kill -STOP ${pid}`);
    await prometheus.alert("SkepDnsDown");
    await onHost(`kill -CONT ${pid}`);

    await onHost(`mount --bind /bin/false ${NFT}`);
    // An idle host does not run the program.
    await docker.output(["service", "update", "--detach", "--publish-add", "8080:80", "web"]);
    await prometheus.problem("node.network", HOST);
    const inspect = () => cluster.skepOn(HOST).output(["node", "inspect", "--pretty", HOST]);
    expect(await inspect()).toContain("cannot apply");
    await onHost(`umount ${NFT}`);
    await eventuallyPasses(async () => {
      expect(await inspect()).not.toContain("cannot apply");
    });
  });
});
