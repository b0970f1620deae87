// Skep's own settings as users write them, and mistype them, in a simulated swarm.
import { afterAll, beforeAll, expect, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import { runSkep } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

let swarm: SimulatedSwarm;
beforeAll(async () => {
  swarm = await SimulatedSwarm.start();
});
afterAll(() => swarm[Symbol.asyncDispose]());

const CREATE = "service create --detach --no-resolve-image --name";

interface Keys {
  readonly service?: string;
  readonly volume?: string;
  readonly volumes?: string;
  readonly top?: string;
}

function compose({ service = "", top = "", volume = "", volumes = "" }: Keys): string {
  return `${top}\nservices: { w: { image: a, volumes: [d:/d], ${service} } }\nvolumes: { d: { ${volume} }, ${volumes} }`;
}

async function labelsOf(service: string): Promise<Record<string, string>> {
  const { Labels = {} } = (await swarm.service(service)).Spec;
  return Object.fromEntries(Object.entries(Labels).filter(([name]) => name.startsWith("skep.")));
}

test.each<[Keys, RegExp]>([
  [
    { service: "x-routes: [a.test:80]" },
    /:2: services.w.x-routes is ignored \(did you mean x-route\?\)/,
  ],
  [{ service: "deploy: { x-route: a.test:80 }" }, /deploy.x-route is .* services.NAME.x-route/],
  [{ service: "deploy: { x-canary: 1 }" }, /deploy.x-canary is .*deploy.update_config.x-canary/],
  [{ service: "deploy: { canary: 1 }" }, /not a key .*deploy.update_config.x-canary/],
  [{ service: "deploy: { x-schedule: '@yearly' }" }, /deploy.x-schedule is .*NAME.x-schedule/],
  [{ service: "x-shedule: '@yearly'" }, /x-shedule is .*did you mean x-schedule/],
  [{ service: "x-backup: {}" }, /services.w.x-backup is .* volumes.NAME.x-backup/],
  [{ volume: "x-backups: {}" }, /:3: volumes.d.x-backups is .*did you mean x-backup/],
  [{ volumes: "x-backup: {}" }, /:3: volumes.x-backup is .* volumes.NAME.x-backup/],
  [{ volumes: "x-backup: { schedule: '@daily' }" }, /did you mean volumes.NAME.x-backup/],
  [
    { service: "deploy: { update_config: { x-canary: { share: 200 } } }" },
    /services.w.deploy.update_config.x-canary: share: must be/,
  ],
  [
    { service: "x-schedule: { schedule: '@daily' }" },
    /not a setting of Skep; use one of cron, timezone/,
  ],
  [
    { volume: "x-backup: { cron: '@daily' }" },
    /not a setting of Skep; use one of preset, schedule, /,
  ],
  [{ volume: "x-backup: { kep: 3 }" }, /not a setting of Skep \(did you mean keep/],
  [{ top: "x-backup: { keep: 3 }" }, /:1: x-backup is .* volumes.NAME.x-backup/],
  [{ service: "labels: [skep.route=a.test:80]" }, /skep.route of a container .*deploy.labels/],
  [{ service: "deploy: { labels: [skep.publish.adress=a] }" }, /adress .* skep.publish.address/],
  [{ volume: "labels: [skep.backup.keep=3]" }, /of a volume .* skep.backup.VOLUME.keep/],
  [{ top: "networks: { default: { labels: [skep.route=a] } }" }, /skep.route of a network/],
  [
    { top: "configs: { c: { content: a, labels: [skep.a] } }", service: "configs: [c]" },
    /skep.a of a config/,
  ],
  [{ service: "x-schedule: { cron: '@daily', timezone: Berlin }" }, /:2: .*unknown time zone/],
  [
    { service: "x-schedule: '@daily', deploy: { update_config: { delay: 1s } }" },
    /:2: .*x-schedule makes the service a job/,
  ],
  [{ volume: "x-backup: { timezone: UTC, time_zone: UTC }" }, /has both timezone and time_zone/],
])("both commands name the right form for %j", async (keys, message) => {
  using folder = new ProjectFolder({ "compose.yaml": compose(keys) });
  for (const command of ["deploy", "stack deploy"]) {
    const words = `${command} shop --plan --resolve-image=never -c`.split(" ");
    const options = { socketPath: swarm.api.socketPath, clock: swarm.clock, files: folder.files };
    expect((await runSkep([...words, folder.composeFile], options)).stderr).toMatch(message);
  }
});

test("anchors and the extensions of other tools get no warning", async () => {
  const top = "x-route: &site a.test:80\nx-backups: { small: &small { keep: 3 } }";
  const service = "x-route: *site, x-role: a, x-root: a, x-backend: a, labels: [shop.route=a]";
  expect(await swarm.deploy(compose({ top, service }), "--plan")).toMatchObject({ stderr: "" });
});

test("each command that sends labels prints the warning", async () => {
  const typo = "skep.publish.adress=127.0.0.1:80";
  for (const line of [
    `service plan create --no-resolve-image --label ${typo} a`,
    `${CREATE} typo --label ${typo} a`,
    "service update --detach --no-resolve-image --image b typo",
    "service rollback --detach typo",
    `network create --driver overlay --label ${typo} typo`,
    `secret create --label ${typo} typo /data`,
    `node update --label-add ${typo} n1`,
    "info",
  ]) {
    const { status, stderr } = await swarm.skep(line, { files: { "/data": "a" } });
    expect([line, status, stderr]).toEqual([line, 0, expect.stringContaining("publish.address")]);
  }
});

test("explain repeats the warning, which `docker stack deploy` does not print for a new service", async () => {
  await swarm.skep(`${CREATE} quiet --label skep.publish.adress=127.0.0.1:80 a`);
  expect((await swarm.skep("service explain quiet")).stdout).toContain(
    "write skep.publish.address",
  );
});

test("info warns of the cluster's labels, whose update has no answer for it", async () => {
  const { Spec, Version } = await swarm.api.inspect("/swarm");
  const Labels = { "skep.routers.image": "caddy" };
  await swarm.api.post(`/swarm/update?version=${Version.Index}`, { ...Spec, Labels });
  expect((await swarm.skep("info")).stderr).toMatch(/skep.routers.image .* skep.router.image/);
});

test.each(["timezone", "time-zone", "time_zone"])(
  "%s is stored as the label that all releases read",
  async (name) => {
    const stored = (zone: string): object => ({
      "skep.backup.shop_d.schedule": "",
      "skep.backup.shop_d.timezone": zone,
    });
    await swarm.deploy(compose({ volume: `x-backup: { ${name}: Asia/Tokyo }` }), "-d");
    expect(await labelsOf("shop_w")).toEqual(stored("Asia/Tokyo"));
    await swarm.skep(`service update -d --label-add skep.backup.shop_d.${name}=UTC shop_w`);
    expect(await labelsOf("shop_w")).toEqual(stored("UTC"));
    expect((await swarm.skep(`backup setup --${name} UTC --help`)).status).toBe(0);
  },
);
