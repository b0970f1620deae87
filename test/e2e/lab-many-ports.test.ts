// Many services published at once on real hosts: each answers on its port on every host. The tasks
// also fill a network of 256 addresses.
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, expect, test } from "vitest";

import { Laboratory } from "../../deploy/lab/laboratory.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import { describeWithLab } from "../setup/requirements.js";
import { eventually, eventuallyPasses } from "./eventually.js";
import { LabServices } from "./lab-services.js";
import { labFolder } from "./lab-traces.js";
import { upTestLab } from "./test-lab.js";

const SERVICES = 300;
const FIRST_PORT = 20_000;
/**
 * Two engines on two cores start these containers within half a minute; a busy machine is slower.
 */
const START_LIMIT_MS = 400_000;
/** A list of all services takes time from the hosts that start them. */
const ASK_EACH_MS = 1_000;
const MINUTE_MS = 60_000;
const PORTS = Array.from({ length: SERVICES }, (_, at) => FIRST_PORT + at);

const FULL = { name: "full", subnet: "10.72.0.0/24", addresses: 253 };
const HOSTS = 3;
/** Services with a virtual address and a task on that network. */
const SERVICES_ON_NETWORK = 115;
const SERVICE_ADDRESSES = 2;
/** Tasks with only one address on it; more than the network has room for. */
const EXTRA_TASKS = 30;
const FREE_ADDRESSES = FULL.addresses - HOSTS - SERVICES_ON_NETWORK * SERVICE_ADDRESSES;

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
  let on: LabServices;
  const dir = labFolder();

  beforeAll(async () => {
    lab = await upTestLab({ dir, hosts: 3, managers: 1, liveRestore: "mixed" });
    on = new LabServices(lab);
    await on.expectDefaultFirewalls();
    await on.docker(["network", "create", "-d", "overlay", "--subnet", FULL.subnet, FULL.name]);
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

  async function runningOf(isCounted: (name: string) => boolean): Promise<number> {
    const services = JSON.parse(await call("GET", "/services?status=true")) as Service[];
    const counted = services.filter(({ Spec }) => isCounted(Spec.Name ?? ""));
    return counted.reduce((sum, { ServiceStatus }) => sum + (ServiceStatus?.RunningTasks ?? 0), 0);
  }

  async function allRun(ports: readonly number[]): Promise<void> {
    const running = (): Promise<number> => runningOf((name) => name !== "rest");
    const all = async (): Promise<true | undefined> => {
      await sleep(ASK_EACH_MS);
      return (await running()) === ports.length ? true : undefined;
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
        const spec = specOf(port, at < SERVICES_ON_NETWORK ? [FULL.name] : []);
        return call("POST", "/services/create", JSON.stringify(spec));
      });
      for (const answer of await Promise.all(made)) expect(answer).toContain('"ID"');
      await allRun(PORTS);
      // Hosts route to a task only after the manager lists it as running.
      await eventuallyPasses(() => expectAnswers(PORTS));
    },
  );

  test(
    "a network can be filled completely; further tasks report it, and run once an address is released",
    { timeout: 2 * START_LIMIT_MS },
    async () => {
      const flags = ["--network", FULL.name, "--endpoint-mode", "dnsrr"];
      await on.serve("rest", [...flags, "--replicas", String(EXTRA_TASKS)], ["sleep", "10000"]);
      const errors = ["service", "ps", "--no-trunc", "--format", "{{.Error}}", "rest"];
      const says = `network ${FULL.name} is full: the ${FULL.addresses} addresses of ${FULL.subnet} are in use; add a subnet to it (skep network update --subnet-add CIDR ${FULL.name}) or run fewer tasks on it`;
      const run = (count: number): Promise<void> =>
        eventuallyPasses(async () => {
          expect(await runningOf((name) => name === "rest")).toBe(count);
          const output = (await on.docker(errors)).split("\n").filter(Boolean);
          expect(output.filter((error) => error.includes(says))).toHaveLength(EXTRA_TASKS - count);
        });
      await run(FREE_ADDRESSES);
      const [first, ...others] = PORTS;
      await on.docker(["service", "rm", `s${first}`]);
      await allRun(others);
      await expectAnswers(others);
      // Released addresses are reused after a cooldown of one minute.
      await eventually(
        "the released addresses are used",
        async () => {
          const running = await runningOf((name) => name === "rest");
          return running === FREE_ADDRESSES + SERVICE_ADDRESSES ? true : undefined;
        },
        2 * MINUTE_MS,
      );
      await run(FREE_ADDRESSES + SERVICE_ADDRESSES);
    },
  );
});
