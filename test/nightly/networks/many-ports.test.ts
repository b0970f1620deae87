// Many services published at once on real hosts: each answers on its port on every host.
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, expect, test } from "vitest";

import { Laboratory } from "../../../deploy/lab/laboratory.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { upTestLab } from "../../e2e/cluster/labs.js";
import { TestCluster } from "../../e2e/cluster/test-cluster.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { labFolder } from "../../e2e/lab-traces.js";
import { describeWithLab } from "../../setup/requirements.js";

const SERVICES = 300;
const FIRST_PORT = 20_000;
/**
 * Two engines on two cores start these containers within half a minute; a busy machine is slower.
 */
const START_LIMIT_MS = 400_000;
/** A list of all services takes time from the hosts that start them. */
const ASK_EACH_MS = 1_000;
const PORTS = Array.from({ length: SERVICES }, (_, at) => FIRST_PORT + at);

/** Services that also have a virtual address and a task on a network of 256 addresses. */
const SERVICES_ON_NETWORK = 115;

function specOf(port: number, networks: readonly string[]): object {
  const serve = `echo s${port} > /index.html; exec httpd -f -p 80 -h /`;
  const ContainerSpec = {
    Image: "skep/busybox:1",
    Command: ["sh", "-c", serve],
    StopGracePeriod: 0,
  };
  return {
    Name: `s${port}`,
    TaskTemplate: { ContainerSpec, Networks: networks.map((Target) => ({ Target })) },
    Mode: { Replicated: { Replicas: 1 } },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: port, PublishMode: "ingress" }] },
  };
}

describeWithLab("many published ports", () => {
  let lab: Laboratory;
  let on: TestCluster;
  const dir = labFolder();

  beforeAll(async () => {
    lab = await upTestLab({ dir, hosts: 3, managers: 1, liveRestore: "mixed" });
    on = new TestCluster(lab.dir);
    await on.expectDefaultFirewalls();
    await on.docker(["network", "create", "-d", "overlay", "--subnet", "10.72.0.0/24", "large"]);
  });

  afterAll(async () => {
    await Laboratory.clear(dir);
  });

  function call(method: string, path: string, body = ""): Promise<string> {
    const { skepSocket: socketPath } = lab.host("host1");
    const headers = { "content-type": "application/json" };
    return new Promise((resolve, reject) => {
      const asked = request({ socketPath, method, path, headers }, (answer) => {
        text(answer).then(resolve, reject);
      });
      asked.on("error", reject);
      asked.end(body);
    });
  }

  async function runningTasks(): Promise<number> {
    const services = JSON.parse(await call("GET", "/services?status=true")) as Service[];
    return services.reduce((sum, { ServiceStatus }) => sum + (ServiceStatus?.RunningTasks ?? 0), 0);
  }

  async function allRun(ports: readonly number[]): Promise<void> {
    const all = async (): Promise<true | undefined> => {
      await sleep(ASK_EACH_MS);
      return (await runningTasks()) === ports.length ? true : undefined;
    };
    await eventually("all tasks are running", all, START_LIMIT_MS);
  }

  async function expectAnswers(ports: readonly number[]): Promise<void> {
    const [first, last] = [ports[0], ports.at(-1)];
    for (const to of [...lab.hosts.map(({ address }) => address), "127.0.0.1"]) {
      const url = `http://${to}:[${first}-${last}]/`;
      const { stdout } = await lab.exec("host2", ["curl", "-s", "-m", "5", url]);
      expect(stdout.trim().split("\n"), to).toEqual(ports.map((port) => `s${port}`));
    }
  }

  test(
    `${SERVICES} services published at once are all answered, by every host and its loopback`,
    { timeout: 2 * START_LIMIT_MS },
    async () => {
      const made = PORTS.map((port, at) => {
        const spec = specOf(port, at < SERVICES_ON_NETWORK ? ["large"] : []);
        return call("POST", "/services/create", JSON.stringify(spec));
      });
      for (const answer of await Promise.all(made)) expect(answer).toContain('"ID"');
      await allRun(PORTS);
      // Hosts route to a task only after the manager lists it as running.
      await eventuallyPasses(() => expectAnswers(PORTS));
    },
  );

  test("the others are still answered after one is removed", async () => {
    const [first, ...others] = PORTS;
    await on.docker(["service", "rm", `s${first}`]);
    await allRun(others);
    await expectAnswers(others);
  });
});
