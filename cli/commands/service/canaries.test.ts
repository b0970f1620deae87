// The commands that begin, show and end a hold at canaries, against the real API and leader.
import { expect, test } from "vitest";

import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const CREATE = "service create --no-resolve-image --name web --replicas 3 --canary 1";
const UPDATE = "service update --no-resolve-image";
const HINT = "the update holds: run `skep service promote web` or `skep service abort web`";

async function succeeds(swarm: SimulatedSwarm, line: string, input = ""): Promise<string> {
  const { status, stderr, stdout } = await swarm.skep(line, { input });
  expect([status, stderr], line).toEqual([0, ""]);
  return stdout;
}

async function images(swarm: SimulatedSwarm, name = "web"): Promise<string> {
  const tasks = await swarm.tasks(name);
  return tasks
    .map(({ Spec }) => Spec.ContainerSpec?.Image)
    .toSorted()
    .join(" ");
}

test("an update returns at its canaries, and a promotion waits for all tasks", async () => {
  await using swarm = await SimulatedSwarm.start();
  await succeeds(swarm, `${CREATE} web:1`);
  expect(await succeeds(swarm, `${UPDATE} --image web:2 web`)).toContain(HINT);
  expect(await images(swarm)).toBe("web:1 web:1 web:1 web:2");
  expect(await succeeds(swarm, "service ls")).toContain(" 4/4 (holds at 1 canary) ");
  expect(await succeeds(swarm, "service inspect --pretty web")).toMatch(
    /^Canaries:\n REVISION .*\n 1 \(stable\) +3 .*\n 2 \(canary\) +1 .*\n No verdict: no limit/m,
  );
  expect(await succeeds(swarm, "service promote web")).toContain("Service web converged");
  expect(await images(swarm)).toBe("web:2 web:2 web:2");
});

test.each(["abort", "rollback"])(
  "service %s keeps the stable tasks and their number",
  async (verb) => {
    await using swarm = await SimulatedSwarm.start();
    await succeeds(swarm, `${CREATE} web:1`);
    const before = await swarm.tasks("web");
    await succeeds(swarm, `${UPDATE} --image web:2 web`);
    expect(await succeeds(swarm, "service scale web=4")).toContain(HINT);
    expect(await succeeds(swarm, `service plan update --rollback web`)).toMatch(
      /web\.4 +stopped .* outdated, and no longer needed/,
    );
    await succeeds(swarm, `service ${verb} web`);
    expect(await swarm.tasks("web")).toEqual(expect.arrayContaining(before));
    expect(await images(swarm)).toBe("web:1 web:1 web:1 web:1");
  },
);

test("an update whose canary fails ends with the reason", async () => {
  await using swarm = await SimulatedSwarm.start();
  await succeeds(swarm, `${CREATE} web:1`);
  const { status, stderr } = await swarm.skep(`${UPDATE} --image crash web`);
  expect(status).toBe(1);
  expect(stderr).toContain("service update paused");
});

test("the tasks of an unfinished update are no canaries, although they have their template", async () => {
  await using swarm = await SimulatedSwarm.start();
  await succeeds(swarm, `${CREATE} --update-delay 1h web:1`);
  await succeeds(swarm, `${UPDATE} --canary 2 --image web:2 web`);
  await succeeds(swarm, "service promote --detach web");
  await swarm.clock.advance(10_000);
  expect(await images(swarm)).toBe("web:1 web:2 web:2");
  expect(await succeeds(swarm, `${UPDATE} --image web:1 web`)).toContain(HINT);
});

test("the flags set and remove labels", async () => {
  await using swarm = await SimulatedSwarm.start();
  const route = { "skep.route": "a.test:80" };
  const flags = "--canary-share 10 --canary-header A=b --canary-max-errors 0.5";
  await succeeds(swarm, `${CREATE} -d --label skep.route=a.test:80 ${flags} web:1`);
  await succeeds(swarm, `${UPDATE} -d --canary-share= web`);
  expect((await swarm.service("web")).Spec.Labels).toEqual({
    ...route,
    "skep.canary": "1",
    "skep.canary.header": "A=b",
    "skep.canary.max-errors": "0.5",
  });
  const { stderr } = await swarm.skep(`${UPDATE} --canary-header A={b} web`);
  expect(stderr).toContain("invalid label skep.canary.header: must be NAME=VALUE");
  await succeeds(swarm, `${UPDATE} -d --canary 0 web`);
  expect((await swarm.service("web")).Spec.Labels).toEqual(route);
});

test("a rotation begins no hold, and ends none", async () => {
  await using swarm = await SimulatedSwarm.start();
  await succeeds(swarm, "secret create key -", "one");
  await succeeds(swarm, `${CREATE} --secret key web:1`);
  await succeeds(swarm, "secret rotate key -", "two");
  expect((await swarm.service("web")).UpdateStatus).not.toHaveProperty("Canaries");
  await succeeds(swarm, `${UPDATE} --image web:2 web`);
  expect(await succeeds(swarm, "secret rotate key -", "three")).toContain(HINT);
  expect(await images(swarm)).toBe("web:1 web:1 web:1 web:2");
});

function compose(image: string, canary: string, labels = ""): string {
  const deploy = `{ replicas: 2, labels: [${labels}], update_config: { ${canary} } }`;
  return `services: { web: { image: "${image}", deploy: ${deploy} }, proxy: { image: proxy, depends_on: [web] } }`;
}

test("a deployment returns at its canaries, and the same file again changes nothing", async () => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.deploy(compose("web:1", "canary: 1"));
  const file = compose("web:2", "x-canary: 1");
  expect((await swarm.deploy(file, "--plan")).stdout).toContain("canary of revision 2");
  const { status, stdout } = await swarm.deploy(file, "--detach=false");
  expect(status).toBe(0);
  expect(stdout).toContain("run `skep service promote shop_web`");
  expect(await images(swarm, "shop_web")).toBe("web:1 web:1 web:2");
  const changes = swarm.api.changeCount;
  expect(await swarm.deploy(file, "--detach=false")).toMatchObject({
    status: 0,
    stdout: expect.stringContaining("run `skep service promote shop_web`"),
  });
  expect(swarm.api.changeCount).toBe(changes);
});

test("the settings of x-canary become labels", async () => {
  await using swarm = await SimulatedSwarm.start();
  const canary = "x-canary: { share: 10, header: A=b, max_errors: 5% }";
  await swarm.deploy(compose("web:1", canary, "skep.route=a.test:80"));
  expect((await swarm.service("shop_web")).Spec.Labels).toMatchObject({
    "skep.canary": "1",
    "skep.canary.share": "10",
    "skep.canary.header": "A=b",
    "skep.canary.max-errors": "5%",
  });
});

test.each([
  ["canary: 1, x-canary: 2", "has both canary and x-canary"],
  ["canary: some", "canary must be a whole number"],
  ["canary: { share: 200 }", "must be a percentage"],
])("update_config with %s is refused", async (canary, words) => {
  await using swarm = await SimulatedSwarm.start();
  expect((await swarm.deploy(compose("web:1", canary))).stderr).toContain(words);
});
