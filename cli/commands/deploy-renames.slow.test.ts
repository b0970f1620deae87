// A volume that passes from one service to another, in a simulated swarm.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { ReleasedProject } from "../../test/setup/released-project.js";

let shop: ReleasedProject;
/** The most tasks that have run at the same time. */
let most: number;

beforeEach(async () => {
  shop = await ReleasedProject.start();
  most = 0;
  shop.swarm.api.store.watch(() => {
    const tasks = shop.state.nodes().flatMap(({ id }) => shop.state.tasksOfNode(id));
    most = Math.max(most, tasks.filter(({ status }) => status.state === "running").length);
  });
});
afterEach(() => shop[Symbol.asyncDispose]());

const file = (services: object): string => JSON.stringify({ services, volumes: { data: {} } });
const names = () => shop.state.services().map(({ frame }) => frame.Name);

describe.each(["data:/data", "/srv/data:/data"])("a database that writes to %s", (mount) => {
  const db = { image: "postgres:18", volumes: [mount] };
  beforeEach(async () => {
    await shop.deployed(file({ db }));
  });

  test.each(["--prune", "--prune --detach"])("never runs twice when renamed: %s", async (flags) => {
    await shop.deployed(file({ postgres: db }), flags);
    await shop.swarm.clock.advance(10_000);
    expect([names(), most]).toEqual([["myshop_postgres"], 1]);
  });

  test("never runs twice when a rollback returns its name", async () => {
    await shop.deployed(file({ postgres: db }), "--prune");
    most = 0;
    await shop.output("rollback -p myshop");
    expect([names(), most]).toEqual([["myshop_db"], 1]);
  });

  test("never runs twice when deployed just after its removal", async () => {
    await shop.output("service rm myshop_db");
    const { stderr, stdout } = await shop.deploy(file({ db }), "", { columns: 200 });
    expect(stdout).toContain("waiting: until the removed tasks");
    expect(stderr).not.toContain("Waiting");
    expect([names(), most]).toEqual([["myshop_db"], 1]);
  });

  test.each(["postgres:18", "postgres:18.1"])("needs --prune for a new name: %s", async (image) => {
    const { status, stderr } = await shop.deploy(file({ postgres: { ...db, image } }));
    expect(stderr).toMatch(/myshop_postgres .* myshop_db .*--prune/);
    expect([status, names()]).toEqual([1, ["myshop_db"]]);
  });

  test("gets a new name without --prune once it has no replicas", async () => {
    await shop.output("service scale --detach myshop_db=0");
    await shop.deployed(file({ postgres: db }));
    expect(most).toBe(1);
  });

  const WARNING = /myshop_other begins to write to \S*data while myshop_db may still do so/;

  test.each([
    { command: "backup" },
    { environment: ["ROLE=backup"] },
    { image: "backup" },
    { deploy: { placement: { constraints: ["node.hostname!=none"] } } },
  ])("shares it with another file's service with %j, and warns", async (keys) => {
    expect((await shop.deployed(file({ other: { ...db, ...keys } }))).stderr).toMatch(WARNING);
  });

  test("gives a warning when it leaves the data to another service, and takes it back", async () => {
    const other = { image: "app" };
    await shop.deployed(file({ db, other }));
    expect((await shop.deployed(file({ db: other, other: db }))).stderr).toMatch(WARNING);
    expect((await shop.swarm.skep("rollback -p myshop --plan")).stderr).toMatch(
      /myshop_db begins to write to \S*data while myshop_other may/,
    );
  });

  test("shares it with a service of the same file, which a rollback removes last", async () => {
    expect((await shop.deployed(file({ db, other: db }))).stderr).not.toMatch(WARNING);
    expect(await shop.output("rollback -p myshop --plan")).toMatch(/keep .*\n +remove service/);
  });
});
