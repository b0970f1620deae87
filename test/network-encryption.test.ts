// The encryption of networks in a simulated swarm: the default of `skep deploy`, the switch, and the problems.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { ownPart } from "../manager/networks/state/core/network-parts.js";
import { MINUTE_MS } from "../shared/core/time.js";
import type { ClientRole } from "../shared/docker-api/client-certificate.js";
import type { ProblemList } from "../shared/docker-api/problem.js";
import { isEncrypted } from "../shared/model/network.js";
import { ENCRYPTION_LABEL, ENCRYPTION_PLUGIN } from "../shared/model/node.js";
import { STATE_FORMAT } from "../shared/rpc/state-format.js";
import { ProjectFolder } from "./project-folder.js";
import { runSkep, type SkepRun } from "./setup/run-skep.js";
import { SimulatedSwarm } from "./setup/simulated-swarm.js";

const HOSTS = ["manager1", "n1", "n2"];
/** No packet is sent: the hosts are simulated. */
const PUBLIC = "1.2.3.4";
const SHOP = "services:\n  web: { image: web, ports: ['80:80'], deploy: { mode: global } }\n";
const OVERLAY = { Type: "Network", Name: "overlay" };
const WITH_ESP = { Plugins: [OVERLAY, { Type: "Network", Name: ENCRYPTION_PLUGIN }] };
const WITHOUT_ESP = {
  Plugins: [OVERLAY],
  Labels: { [ENCRYPTION_LABEL]: "unavailable: its kernel lacks IPsec ESP" },
};
const EARLIER_RELEASE = { Version: "0.5.0", StateFormat: STATE_FORMAT };

let swarm: SimulatedSwarm;
let addresses: Record<string, string>;
let unheard: Record<string, string[]>;
/** The hosts that apply no further step. */
let stuck: Set<string>;

beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  addresses = { manager1: "10.0.0.1", n1: "10.0.0.2", n2: "10.0.0.3" };
  unheard = {};
  stuck = new Set();
  const release = { ...EARLIER_RELEASE, SwitchesEncryption: true };
  for (const host of HOSTS) await swarm.report(host, { Engine: WITH_ESP, Release: release });
  await reportNetworks();
  swarm.api.store.watch(({ events }) => {
    if (events.some(({ type }) => type === "network")) void Promise.resolve().then(reportNetworks);
  });
  if (!swarm.api.store.committed.networkByName("ingress"))
    await swarm.skep("network create --ingress ingress");
  swarm.keepProblems();
});
afterEach(() => swarm[Symbol.asyncDispose]());

/** Each host reports the steps that it is sent, as its agent would. */
async function reportNetworks(): Promise<void> {
  const steps: Record<string, string> = {};
  for (const network of swarm.api.store.committed.networks()) {
    const step = ownPart(network, [network.subnets[0]?.gateway ?? ""])?.switchStep;
    if (step !== undefined) steps[network.id] = step;
  }
  for (const host of HOSTS.filter((name) => !stuck.has(name))) {
    const encryption = { Steps: steps, Unheard: unheard[host] ?? [] };
    await swarm.report(host, {
      Network: { DataPathAddr: addresses[host] ?? "", Encryption: encryption },
    });
  }
}

async function giveAddress(host: string, address: string): Promise<void> {
  addresses[host] = address;
  await reportNetworks();
}

async function deploy(compose = SHOP, command = "deploy"): Promise<SkepRun> {
  using folder = new ProjectFolder({ "compose.yaml": compose });
  const words = `${command} --detach --resolve-image=never shop -c`.split(" ");
  const options = { socketPath: swarm.api.socketPath, clock: swarm.clock, files: folder.files };
  return await runSkep([...words, folder.composeFile], options);
}

function encryptedNetworks(): string[] {
  const networks = swarm.api.store.committed.networks().filter(isEncrypted);
  return networks.map(({ spec }) => spec.Name ?? "").sort();
}

async function problems(): Promise<ProblemList["Open"]> {
  await swarm.clock.advance(2 * MINUTE_MS);
  return ((await swarm.api.get("/skep/v1/problems")).json as ProblemList).Open;
}

function withOption(value: string): string {
  return `${SHOP}networks: { default: { driver_opts: { encrypted: "${value}" } } }\n`;
}

describe("a deployment", () => {
  test("encrypts its network and the ingress network if a host has a public address", async () => {
    await giveAddress("n2", PUBLIC);
    const lines = /encrypt network ingress, .*\n *create network shop_default \(encrypted\)\n/;
    expect((await deploy(SHOP, "deploy --plan")).stdout).toMatch(lines);
    expect(encryptedNetworks()).toEqual([]);
    expect(await deploy()).toMatchObject({ status: 0, stdout: expect.stringMatching(lines) });
    expect(encryptedNetworks()).toEqual(["ingress", "shop_default"]);
    expect(swarm.api.store.committed.cluster()?.networkKeys).toHaveLength(2);
    expect((await deploy()).stdout).toContain("Plan: nothing has changed");
    expect(await problems()).toEqual([]);
  });

  test.each([
    ["10.0.0.3", "", false],
    ["100.64.0.3", "", false],
    ["fd00::3", "", false],
    ["2a01::3", "", true],
    ["10.0.0.3", "--untrusted-range-add 10.0.0.0/24", true],
    [PUBLIC, "--trusted-range-add 1.2.3.0/24", false],
    ["10.0.0.3", "--untrusted-range-add 10.0.0.0/8 --trusted-range-add 10.0.0.0/24", false],
    ["10.0.0.3", "--untrusted-range-add 10.0.0.0/24 --trusted-range-add 10.0.0.0/24", true],
  ])("with a host at %s and the settings '%s' encrypts: %s", async (address, flags, encrypts) => {
    await giveAddress("n2", address);
    if (flags !== "") expect((await swarm.skep(`swarm update ${flags}`)).status).toBe(0);
    expect((await deploy()).status).toBe(0);
    expect(encryptedNetworks()).toEqual(encrypts ? ["ingress", "shop_default"] : []);
  });

  test("follows the file, and warns if an existing network differs from it", async () => {
    await giveAddress("n2", PUBLIC);
    expect(await deploy(withOption("false"))).toMatchObject({ status: 0, stderr: "" });
    expect(encryptedNetworks()).toEqual([]);
    expect((await problems()).map(({ Subject }) => Subject.Name)).toEqual(["ingress"]);
    expect((await deploy(withOption("true"))).stderr).toContain(
      "run `skep network update --encrypted shop_default`",
    );
    await swarm.skep("network update --encrypted shop_default");
    expect((await deploy(withOption("false"))).stderr).toContain(
      "run `skep network update --encrypted=false shop_default` as an administrator.",
    );
  });

  test("keeps Swarm's default as `stack deploy`", async () => {
    await giveAddress("n2", PUBLIC);
    expect((await deploy(SHOP, "stack deploy")).status).toBe(0);
    expect(encryptedNetworks()).toEqual([]);
  });

  test("is refused if a host cannot encrypt", async () => {
    await giveAddress("n2", PUBLIC);
    await swarm.report("n1", { Engine: WITHOUT_ESP });
    const { status, stderr } = await deploy();
    expect([status, stderr]).toEqual([
      1,
      expect.stringMatching(/n2 has the untrusted.*n1 cannot enc/),
    ]);
    expect(swarm.api.store.committed.services()).toEqual([]);
  });

  test("fails before it changes the stack if a firewall blocks ESP", async () => {
    unheard = { n1: [PUBLIC] };
    await giveAddress("n2", PUBLIC);
    const { status, stderr } = await deploy();
    expect([status, stderr]).toEqual([
      1,
      expect.stringMatching(/from n2 to n1\. Allow IP protocol 50/),
    ]);
    expect(swarm.api.store.committed.services()).toEqual([]);
    expect(encryptedNetworks()).toEqual([]);

    unheard = {};
    expect((await deploy()).status).toBe(0);
    expect(encryptedNetworks()).toEqual(["ingress", "shop_default"]);
  });

  test("leaves the ingress network alone during an upgrade, and says so", async () => {
    await giveAddress("n2", PUBLIC);
    await swarm.report("n1", { Release: EARLIER_RELEASE });
    expect((await deploy()).stderr).toMatch(
      /ports stays unencrypted, because host n1 runs an earlier/,
    );
    expect(encryptedNetworks()).toEqual(["shop_default"]);
  });
});

test.each([
  ["by default", SHOP, ["ingress", "shop_default"]],
  ["unless the file refuses", withOption("false"), []],
])("`skep run` before the first deployment encrypts %s", async (_, compose, encrypted) => {
  await giveAddress("n2", PUBLIC);
  using folder = new ProjectFolder({ "compose.yaml": compose });
  const options = { socketPath: swarm.api.socketPath, clock: swarm.clock, files: folder.files };
  await runSkep(["run", "--detach", "-p", "shop", "-c", folder.composeFile, "web"], options);
  expect(swarm.api.store.committed.networkByName("shop_default")).toBeDefined();
  expect(encryptedNetworks()).toEqual(encrypted);
});

describe("a network that serves", () => {
  const SWITCH_ON = "network update --encrypted shop_default";

  beforeEach(async () => {
    expect(await deploy()).toMatchObject({ status: 0, stderr: "" });
    expect(await problems()).toEqual([]);
  });

  test("is a problem once a host has a public address, until the remedy has run", async () => {
    await giveAddress("n2", PUBLIC);
    const open = await problems();
    expect(open.map(({ Subject }) => Subject.Name).sort()).toEqual(["ingress", "shop_default"]);
    expect((await swarm.skep("status")).stdout).toContain("Network shop_default is not encrypted");
    for (const { Remedy } of open)
      expect((await swarm.skep(/`skep (.*?)`/.exec(Remedy)?.[1] ?? "")).status).toBe(0);
    expect(await problems()).toEqual([]);

    expect((await swarm.skep("network update --encrypted=false shop_default")).status).toBe(0);
    expect(encryptedNetworks()).toEqual(["ingress"]);
    expect(await problems()).toMatchObject([{ Kind: "network.exposed", Stacks: ["shop"] }]);
    expect((await swarm.skep("network inspect shop_default")).stdout).not.toContain("encrypt");
  });

  test("is a problem whose remedy names what prevents the switch", async () => {
    await giveAddress("n2", PUBLIC);
    await swarm.report("n1", { Engine: WITHOUT_ESP });
    const [problem] = await problems();
    expect(problem?.Remedy).toMatch(
      /^It cannot be encrypted yet, because host n1 cannot encrypt .* esp4 .*\. Then run `skep network update --encrypted /,
    );
  });

  test.each(["ingress", "shop_default"])(
    "%s is encrypted by an operator, and switched back only by an administrator",
    async (name) => {
      const path = `/skep/v1/networks/${name}/encryption`;
      const request = async (role: ClientRole, Encrypted: boolean): Promise<unknown> => {
        const { json } = await swarm.api.callAs(role, {
          method: "POST",
          path,
          body: { Encrypted },
        });
        await swarm.clock.advance(MINUTE_MS);
        return json;
      };
      await request("operator", true);
      expect(await request("operator", false)).toMatchObject({
        message: expect.stringContaining("switching encryption off needs the role admin"),
      });
      expect(encryptedNetworks()).toEqual([name]);
      await request("admin", false);
      expect(encryptedNetworks()).toEqual([]);
    },
  );

  test("is switched without a host that is down", async () => {
    stuck.add("n1");
    await swarm.report("n1", {}, "down");
    expect(await swarm.skep(SWITCH_ON)).toMatchObject({
      status: 0,
      stderr:
        "WARNING: host n1 is down, and follows the change when it returns. Tasks that still run there send clear text until then\n",
    });
    expect(encryptedNetworks()).toEqual(["shop_default"]);
  });

  test.each([
    [{ Release: EARLIER_RELEASE }, "host n1 runs an earlier release"],
    [{ Engine: WITHOUT_ESP }, "host n1 cannot encrypt networks: its kernel lacks IPsec ESP"],
    [{}, "network shop_default is not encrypted: host n1 has not applied the change"],
  ])("is not switched with a host like %j", async (description, reason) => {
    stuck.add("n1");
    await swarm.report("n1", description);
    expect(await swarm.skep(SWITCH_ON)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(reason),
    });
    expect(encryptedNetworks()).toEqual([]);
  });

  test("goes on with a switch whose command has stopped waiting", async () => {
    await swarm.skep(SWITCH_ON);
    stuck.add("n1");
    expect(await swarm.skep("network update --encrypted=false shop_default")).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("goes on without this command: host n1 has not applied"),
    });
    expect((await swarm.skep(SWITCH_ON)).stderr).toContain("is being switched off");
    stuck.clear();
    await reportNetworks();
    await swarm.clock.advance(MINUTE_MS);
    const state = await swarm.api.get("/skep/v1/networks/shop_default/encryption");
    expect(state.json).toEqual({ Encrypted: false, Switching: false, DownNodes: [] });
  });

  test("gives new tasks only to hosts that can encrypt, once it is switched", async () => {
    await swarm.skep("network create late");
    await swarm.report("n1", { Engine: WITHOUT_ESP });
    await swarm.skep("node update --availability pause n1");
    await swarm.skep("service create --detach --no-resolve-image --network late --name api api");
    await problems();
    expect((await swarm.skep("network update --encrypted late")).status).toBe(0);
    await swarm.skep("node update --availability active n1");
    await swarm.skep("service scale --detach api=6");
    await problems();
    const nodes = new Set((await swarm.tasks("api")).map(({ NodeID }) => NodeID));
    expect(nodes).toEqual(new Set([swarm.nodeId("manager1"), swarm.nodeId("n2")]));
  });

  test("has a problem if ESP is blocked later, or a host cannot encrypt", async () => {
    await swarm.skep("network update --encrypted ingress");
    unheard = { n1: ["10.0.0.3"], n2: ["10.0.0.2"] };
    await reportNetworks();
    expect(await problems()).toMatchObject([
      { Kind: "network.blocked", Cause: expect.stringContaining("from n1 to n2, from n2 to n1") },
    ]);
    unheard = {};
    await reportNetworks();
    await swarm.report("n1", { Engine: WITHOUT_ESP });
    expect(await problems()).toMatchObject([{ Kind: "node.encryption", Subject: { Name: "n1" } }]);
  });

  test("has a problem if a host that cannot encrypt is cut off from a routed service", async () => {
    await swarm.skep("service rm shop_web");
    await swarm.skep("network create --opt encrypted private");
    await swarm.report("n1", { Engine: WITHOUT_ESP });
    await swarm.skep("service create --detach --no-resolve-image --network private --name api api");
    expect(await problems()).toEqual([]);
    const update = await swarm.skep("service update --detach --route-add api.test:80 api");
    expect(update.status, update.stderr).toBe(0);
    expect(await problems()).toContainEqual(
      expect.objectContaining({
        Kind: "node.encryption",
        Cause: expect.stringContaining("n1 serves no routes of the network private"),
      }),
    );
  });
});
