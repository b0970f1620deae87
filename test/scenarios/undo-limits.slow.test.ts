// Where an undo, or the rollback that a script adds, would do harm.
import { afterEach, beforeEach, expect, test } from "vitest";

import { runAdvice } from "../setup/advice.js";
import { ReleasedProject, web } from "../setup/released-project.js";

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const skep = (line: string) => shop.swarm.skep(line);
const file = (services: object, rest = {}): string =>
  JSON.stringify({ services, volumes: { data: {} }, ...rest });
const withData = (image: string) => ({ image, volumes: ["data:/data"] });

test("a new image stays on the anonymous volume that it has taken over", async () => {
  await shop.deployed(file({ web: { image: "db:1", volumes: ["/data"] } }));
  await shop.deploy(file({ web: { image: "db:2", volumes: ["/data"] }, api: { image: "crash" } }));
  expect(await shop.image()).toBe("db:2");
});

test("a pruned service returns with its anonymous volume", async () => {
  await shop.deployed(file({ web: { image: "db", volumes: ["/data"] } }));
  const copies = () => shop.output("volume ls --format {{.Name}}/{{.Tasks}}");
  const before = await copies();
  const { stderr } = await shop.deploy(file({ api: { image: "crash" } }), "--prune");
  expect(await copies()).toBe(before);
  expect(stderr).toContain("no other service gets the data in its anonymous volume at /data");
});

test("members keep the secrets with which they have become ready", async () => {
  const db = {
    ...withData("db"),
    secrets: ["key"],
    deploy: { labels: { "skep.volumes.replicated": "true" } },
  };
  await shop.deployed(file({ db }, { secrets: { key: { content: "old" } } }));
  await shop.deploy(
    file({ db, api: { image: "crash" } }, { secrets: { key: { content: "new" } } }),
  );
  expect(shop.state.secretByName("myshop_key")?.data).toBe(btoa("new"));
});

test("a service that stays keeps the added service that it needs", async () => {
  await shop.deployed(file({ web: withData("web:1") }));
  await shop.deploy(
    file({
      web: { ...withData("web:2"), depends_on: ["cache"] },
      cache: { image: "cache" },
      api: { image: "crash" },
    }),
  );
  expect(await shop.output("service ls --format {{.Name}}")).toBe("myshop_cache\nmyshop_web\n");
});

test("a rollback needs a number if the undo has spared upgraded data", async () => {
  await shop.deployed(file({ web: withData("db:1") }));
  await shop.deploy(file({ web: withData("crash-later") }), "--watch");
  const { stderr } = await skep("rollback -p myshop");
  expect(stderr).toContain("nothing was rolled back, because the new image of web");
  await runAdvice(stderr, "rollback", skep);
  expect(await shop.image()).toBe("db:1");
});

test.each([
  ["a refused plan", "deploy: { placement: { constraints: [node.hostname==none] } }"],
  ["an error in the Compose file", "cpus: lots"],
  ["a failed build", "build: ./missing"],
])("a rollback needs a number for a minute after %s", async (_, keys) => {
  for (const tag of [1, 2]) await shop.deployed(web(`web:${tag}`));
  await shop.deploy(web("web:3", keys));
  expect([(await skep("rollback -p myshop")).status, await shop.image()]).toEqual([1, "web:2"]);
  await shop.swarm.clock.advance(60_000);
  expect([(await skep("rollback -p myshop")).status, await shop.image()]).toEqual([0, "web:1"]);
});

test("a rollback after an undo and a refusal does not advise the present release", async () => {
  await shop.deployed(web("web:1"));
  await shop.deploy(web("crash"));
  await shop.deploy(web("web:3", "deploy: { placement: { constraints: [node.hostname==none] } }"));
  expect(await shop.output("rollback -p myshop")).toContain("Release 2 has already been undone.");
});

test("an undo returns to an interrupted release that has run for long, and has its plan's warnings", async () => {
  await shop.deployed(web("web:1"));
  await shop.deployInterrupted(web("web:2"));
  await shop.swarm.clock.advance(3_700_000);
  const { stderr } = await shop.deploy(web("crash"));
  expect(await shop.image()).toBe("web:2");
  expect(stderr).toContain("WARNING: the release has no digest of the image web:2");
});

test("an undo that is refused is in the history", async () => {
  await shop.deployed(web("web", "ports: ['8080:80']"));
  await shop.deployed(web("crash-later"));
  await shop.output("service create -d --no-resolve-image -p 8080:80 other");
  await shop.swarm.clock.advance(90_000);
  expect((await shop.history()).at(-1)).toBe("3 failed automatic rollback to 1");
});

test("the plan of a rollback says that its target has no verdict", async () => {
  await shop.deployed(web("web:1"));
  await shop.output("operation cancel myshop");
  await shop.deployed(web("web:2"));
  expect(await shop.output("rollback -p myshop 1")).toContain("to release 1 (no verdict, ");
});

test("--watch fails without a verdict", async () => {
  await shop.deployed(web("web:1"));
  await shop.output("operation cancel myshop");
  expect(await shop.output("history -p myshop --format {{.Status}}")).toBe("no verdict\n");
  expect(await shop.output("history -p myshop 1")).toContain("because a user cancelled it");
  expect(await shop.deploy(web("web:1"), "--watch")).toMatchObject({ status: 1 });
  const canary = web("web:2", "deploy: { labels: { skep.canary: '1' } }");
  expect(await shop.deploy(canary, "--watch")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("no verdict"),
  });
});
