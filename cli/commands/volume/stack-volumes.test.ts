// Where a deployment puts the volumes of a stack, and what it announces about them.
import { describe, expect, test } from "vitest";

import { CANARY_LABELS } from "../../../shared/model/canary.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

describe("the single volumes of a new stack", () => {
  async function hostsOf(one: string, other: string): Promise<number> {
    await using swarm = await SimulatedSwarm.start();
    const compose = `
services:
  one: { volumes: ["a:/data"], ${one} }
  other: { volumes: ["b:/data"], ${other} }
volumes: { a: , b: }`;
    expect(await swarm.deploy(compose)).toMatchObject({ status: 0 });
    await swarm.clock.advance(5_000);
    const tasks = [...(await swarm.tasks("shop_one")), ...(await swarm.tasks("shop_other"))];
    expect(tasks.map(({ Status }) => Status.State)).toEqual(["running", "running"]);
    return new Set(tasks.map(({ NodeID }) => NodeID)).size;
  }

  test("go to one host", async () => {
    expect(await hostsOf("image: db", "image: web")).toBe(1);
  });

  test("go to another host where they do not fit", async () => {
    const large = 'deploy: { resources: { reservations: { cpus: "1.5" } } }';
    expect(await hostsOf(`image: db, ${large}`, `image: web, ${large}`)).toBe(2);
  });

  test("stay apart for the members of a replicated database", async () => {
    expect(await hostsOf("image: etcd", "image: etcd")).toBe(2);
  });
});

test.each([
  ["deploy: { replicas: 2 }", true],
  ["deploy: { replicas: 1 }", false],
  ["deploy: { mode: global }", false],
  ["deploy: { replicas: 2, placement: { constraints: [node.hostname==n1] } }", false],
  ["deploy: { replicas: 2, labels: [skep.volumes.stay=true] }", false],
  ['deploy: { replicas: 2 }, hostname: "db-{{.Task.Slot}}"', false],
])("with { %s }, a warning says that each host has its own volume: %s", async (keys, warns) => {
  await using swarm = await SimulatedSwarm.start();
  const compose = `{ services: { web: { image: web, volumes: ["a:/a"], ${keys} } }, volumes: { a: } }`;
  const { stderr } = await swarm.deploy(compose, "--plan");
  expect(stderr).toMatch(warns ? /^shop_web: replicas .* do not share volume "shop_a"/ : /^$/);
});

test("canaries with a volume that has a backup policy get a warning", async () => {
  await using swarm = await SimulatedSwarm.start();
  const labels = `[skep.volumes.stay=false, ${CANARY_LABELS.count}=1]`;
  const web = `{ image: web, volumes: ["a:/a"], deploy: { labels: ${labels} } }`;
  const compose = `{ services: { web: ${web} }, volumes: { a: { x-backup: { keep: "1" } } } }`;
  expect((await swarm.deploy(compose, "--plan")).stderr).toContain(
    'a promoted canary may start without the content of volume "shop_a"',
  );
});

function stack(volume: string): string {
  return `
services:
  one: { image: one, volumes: ["data:/data"] }
  other: { image: other, volumes: ["data:/data"] }
volumes: { data: { ${volume} } }`;
}

describe("a backup policy", () => {
  const WARNING = 'volume "shop_data" loses its backup policy';

  test("that goes away is announced by plans and by the API", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(stack("x-backup: { keep: 3 }"));
    expect((await swarm.deploy(stack(""), "--plan")).stderr).toContain(WARNING);
    const { Labels = {} } = (await swarm.service("shop_one")).Spec;
    const flags = Object.keys(Labels).map((label) => `--label-rm=${label}`);
    const update = `service update -d ${flags.join(" ")} shop_one`;
    expect((await swarm.skep(update)).stderr).toContain(WARNING);
  });

  test.each([
    ["one", "other"],
    ["other", "one"],
  ])("that passes from %s to %s is not", async (from, to) => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(stack(`x-backup: { keep: 3, service: ${from} }`));
    const { status, stderr } = await swarm.deploy(stack(`x-backup: { keep: 3, service: ${to} }`));
    expect([status, stderr]).toEqual([0, expect.not.stringContaining(WARNING)]);
  });
});

test.each([
  ["labels: { tier: gold }", /^$/],
  ["labels: { tier: silver }", /keeps its former labels\./],
  ['driver_opts: { type: nfs, device: ":/data" }', /keeps its former driver options\./],
  ["driver: other", /keeps its former driver\./],
])("{ %s } for an existing volume is answered with %s", async (options, warning) => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.report("n1", {
    Volumes: { shop_data: "shop_one.1" },
    VolumeDetails: { shop_data: { ID: "copy", Labels: { tier: "gold" }, Options: {} } },
  });
  expect((await swarm.deploy(stack(options), "--plan")).stderr).toMatch(warning);
});

describe("a volume that mounts a share, of which no host reports", () => {
  const share = (path: string): string => `driver_opts: { type: nfs, device: ":${path}" }`;

  test.each([
    [share("/a"), share("/a"), /^$/],
    [share("/a"), share("/b"), /"shop_data" .* keeps its former driver options\./],
    [share("/a"), "", /keeps its former driver options\./],
    [share("/a"), "external: true, name: shop_data", /^$/],
    ["driver: one", "driver: other", /keeps its former driver\./],
  ])("from { %s } to { %s }, a quiet deployment says %s", async (before, after, warning) => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(stack(before));
    const { status, stderr } = await swarm.deploy(stack(after), "-q");
    const [line = ""] = /.*exists already.*/.exec(stderr) ?? [];
    expect([status, line]).toEqual([0, expect.stringMatching(warning)]);
  });
});

describe("other data at a mount point", () => {
  async function warningsOf(before: string, after: string, keys = ""): Promise<string> {
    await using swarm = await SimulatedSwarm.start();
    const file = (mounts: string, more = ""): string =>
      `{ services: { db: { image: db, volumes: [${mounts}], ${more} } }, volumes: { a: , b: } }`;
    await swarm.deploy(file(before));
    return (await swarm.deploy(file(after, keys), "--plan")).stderr;
  }

  test.each([
    ["a:/data", "b:/data", 'volume "shop_b" at /data in place of volume "shop_a"'],
    ["a:/data/", "b:/data", 'volume "shop_b" at /data in place of volume "shop_a"'],
    ["a:/data, b:/x", "b:/data, a:/x", 'volume "shop_a" at /x in place of volume "shop_b"'],
    ["/srv:/data", "a:/data", 'volume "shop_a" at /data in place of /srv of its host'],
    ["a:/data", "/data", 'an anonymous volume at /data in place of volume "shop_a"'],
    ["a:/data", "", 'no mount at /data in place of volume "shop_a"'],
    [
      "a:/data",
      "{ type: volume, source: a, target: /data, volume: { subpath: x } }",
      'x in volume "shop_a" at /data in place of volume "shop_a"',
    ],
  ])("is announced from [%s] to [%s]", async (before, after, warning) => {
    expect(await warningsOf(before, after)).toContain(`shop_db gets ${warning}`);
  });

  test("is announced in place of an anonymous volume", async () => {
    expect(await warningsOf("/data", "a:/data")).toContain(
      "without the data in its anonymous volume",
    );
  });

  test("is announced if the service is created again in another mode", async () => {
    expect(await warningsOf("a:/data", "b:/data", "deploy: { mode: global }")).toContain(
      'shop_db gets volume "shop_b"',
    );
  });

  test.each([
    ["a:/data", "a:/data:ro, b:/more"],
    ["a:/data", "a:/moved"],
    ["/one:/etc/db:ro", "/other:/etc/db:ro"],
  ])("is not announced from [%s] to [%s]", async (before, after) => {
    expect(await warningsOf(before, after)).toBe("");
  });
});
