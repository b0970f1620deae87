// Plans and errors of `skep deploy` use the words of the Compose file.
import { afterAll, beforeAll, expect, test } from "vitest";

import { ReleasedProject, web } from "../../test/setup/released-project.js";

const VOLUMES = "volumes: { data: {} }\n";

let shop: ReleasedProject;
beforeAll(async () => {
  shop = await ReleasedProject.start();
  await shop.deployed(web("web:1"), "--detach");
});
afterAll(() => shop[Symbol.asyncDispose]());

test.each([
  ["healthcheck: { interval: 3s }", "+ healthcheck.interval: 3s"],
  ["stop_grace_period: 2m", "~ stop_grace_period: 10s → 2m"],
  ["stop_grace_period: 0s", "~ stop_grace_period: 10s → 0s"],
  ["environment: { 'Logging:Level': Debug }", "+ environment.Logging:Level"],
  ["mem_limit: 512m", "+ deploy.resources.limits.memory: 512M"],
  ["cpus: 0.5", "+ deploy.resources.limits.cpus: 0.5"],
  ["shm_size: 1g", "+ shm_size: 1G"],
  ["deploy: { replicas: 3 }", "~ deploy.replicas: 1 → 3"],
  ["ports: ['53:5353/udp']", "+ ports: 53:5353/udp"],
  ["ports: [{ target: 81, mode: host }]", "+ ports: 81 { mode: host }"],
  ["volumes: ['data:/data:ro']", "+ volumes: myshop_data:/data:ro"],
  ["extra_hosts: ['db:10.0.0.1']", "+ extra_hosts: db:10.0.0.1"],
  ["ulimits: { nofile: 9 }", "+ ulimits: { hard: 9, name: nofile, soft: 9 }"],
  ["x-route: shop.test:3000", "+ x-route: shop.test:3000"],
  ["x-ready: { port: 80 }", "+ x-ready.port: 80"],
  [
    "deploy: { update_config: { order: start-first } }",
    "~ deploy.update_config.order: stop-first → start-first",
  ],
])("the plan for %s has only the line %s", async (keys, line) => {
  const { stdout } = await shop.deployed(web("web:1", keys) + VOLUMES, "--plan");
  expect(stdout.match(/(?<=^ +)[-+~] .*/gm)).toEqual([line]);
});

test.each([
  ["healthcheck: { interval: 3us }", "healthcheck.interval: it cannot be less than 1ms"],
  ["mem_limit: 512", "deploy.resources.limits.memory (or mem_limit): invalid memory value 512"],
  ["dns: [resolver]", 'dns: invalid nameserver "resolver"'],
  ["hostname: '{{'", "hostname: "],
  ["ports: ['81:1', '81:2']", "ports: duplicate published ports"],
  ["deploy: { placement: { constraints: [big] } }", "deploy.placement.constraints: constraint"],
  [
    "deploy: { update_config: { max_failure_ratio: 2 } }",
    "deploy.update_config.max_failure_ratio: it must be from 0 to 1",
  ],
  ["deploy: { mode: global, update_config: { x-canary: {} } }", "deploy.update_config.x-canary"],
  ["x-min-available: 2", "x-min-available: "],
])("the manager's refusal of %s names the key", async (keys, message) => {
  const { status, stderr } = await shop.deploy(web("web:1", keys));
  expect(stderr).toContain(`service myshop_web: ${message}`);
  expect(stderr).not.toMatch(/Spec|label/);
  expect(status).toBe(1);
});

test.each([
  ["cpus: lots", 'cpus must be a number of CPUs such as 0.5, not "lots"'],
  ["mem_limit: lots", 'mem_limit must be a size such as 64m or 1.5g, not "lots"'],
  ["x-watch: false", "x-watch must be a duration from 1m to 1h, or off, not false"],
  ["x-ready: { port: true }", "x-ready.port must be a port from 1 to 65535, not true"],
  [
    "x-route: a.test:99999",
    'x-route must be a route (its port is not a number from 1 to 65535), not "a.test:99999"',
  ],
])("the error for %s says once what is expected", async (keys, message) => {
  expect((await shop.deploy(web("web:1", keys))).stderr).toContain(`services.web.${message}\n`);
});

test("the history of a service has the words of the plan", async () => {
  await using project = await ReleasedProject.start();
  await project.deployed(web("web:1"), "--detach");
  const keys = "mem_limit: 1g, ports: [{ target: 81, mode: host }], secrets: [key]";
  await project.deployed(`${web("web:2", keys)}secrets: { key: { content: a } }`, "--detach");
  await project.output("service update -d --force myshop_web");
  expect((await project.output("service history myshop_web")).match(/(?<=^ {4}).*/gm)).toEqual([
    "its tasks are started again",
    "+ deploy.resources.limits.memory: 1G",
    "~ image: web:1 → web:2",
    "+ ports: 81 { mode: host }",
    expect.stringMatching(/^\+ secrets: [^A-Z]* source: myshop_key }$/),
  ]);
});

test.each(["none", "on-failure"])(
  "a failed job with the restart condition %s has the name that ps shows, and unchanged services are left out",
  async (condition) => {
    await using project = await ReleasedProject.start();
    const needs = "depends_on: { migrate: { condition: service_completed_successfully } }";
    const job = `deploy: { mode: replicated-job, restart_policy: { condition: ${condition} } }`;
    const file = (migration: string, image: string): string =>
      `${web(image, needs)}  mail: { image: mail, ${needs} }\n  migrate: { image: ${migration}, ${job} }`;
    await project.deployed(file("once", "web:1"));
    const { stderr, stdout } = await project.deploy(file("crash", "web:2"), "--timeout 20s");
    expect(stderr).toContain(" migrate.1 ");
    expect(stderr).not.toContain("migrate.0");
    expect(stderr).toMatch(/^web: .* migrate/m);
    expect(stdout + stderr).not.toContain("mail: ");
  },
);
