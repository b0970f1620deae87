/** `x-postgres` takes the place of a deployed service, and meets other releases of `skep`. */
import { expect, test } from "vitest";

import { RECIPE_REVISION } from "../../cli/stacks/postgres/recipe-file.js";
import type { Task } from "../../shared/docker-api/task.js";
import { serviceName } from "../../shared/model/service.js";
import { isTerminal } from "../../shared/model/task-state.js";
import { ReleasedProject } from "../setup/released-project.js";
import { SimulatedDisks } from "../setup/simulated-disks.js";

/** The simulated hosts build nothing, and elect a primary among the tasks of this image. */
function recipe(options = "", image = "database"): string {
  return `x-postgres: { members: { image: ${image}, build: !reset null }, ${options} },`;
}

function compose(
  keys = "",
  { data = "data:/var/lib/postgresql/data", name = "shop", rest = "", web = "web" } = {},
): string {
  return `
services:
  web: { image: ${web}, depends_on: [sql] }
  sql: { ${keys} image: "postgres:16", volumes: ["${data}"], environment: [POSTGRES_PASSWORD=a, POSTGRES_DB=${name}] }
volumes:
  data:
  other:
  ${rest}`;
}

/** The check of the move fails with this image, as with one that lacks an extension. */
const LACKING = "lacking";

const NEW_VOLUMES = "sql-member: { name: member-2 }\n  sql-etcd-member: { name: etcd-2 }";

async function startProject(disks = new SimulatedDisks()): Promise<ReleasedProject> {
  const shop = await ReleasedProject.start({ volumes: disks });
  shop.swarm.api.store.watch(({ events }) => {
    for (const event of events) {
      if (event.type !== "task" || event.after?.status.state !== "running") continue;
      const { id, revision, serviceId } = event.after;
      const { Args, Image } =
        shop.state.revision(serviceId, revision)?.template.ContainerSpec ?? {};
      if (Args?.[0] === "db-import")
        void shop.swarm.hosts.end(id, Image?.includes(LACKING) ? 1 : 0);
    }
  });
  disks.swarm = shop.swarm;
  for (const name of ["manager1", "n1", "n2"])
    await shop.swarm.report(name, { ContainerOptions: {} });
  return shop;
}

/** @returns the site with the single database, and the starts and ends of the tasks of slot 1 since */
async function start(): Promise<{ shop: ReleasedProject; events: string[] } & AsyncDisposable> {
  const shop = await startProject();
  await shop.deployed(compose());
  const events: string[] = [];
  const names = new Map<string, string>();
  shop.swarm.api.store.watch((change) => {
    for (const { frame, id } of shop.state.services()) names.set(id, serviceName(frame).slice(7));
    for (const event of change.events) {
      if (event.type !== "task" || event.after?.slot !== 1) continue;
      const { serviceId, status } = event.after;
      // The checks of images are services too.
      if (!/^(sql|web)/.test(names.get(serviceId) ?? "")) continue;
      if (status.state === event.before?.status.state) continue;
      if (status.state === "running") events.push(`start ${names.get(serviceId)!}`);
      if (isTerminal(status.state)) events.push(`end ${names.get(serviceId)!}`);
      if (status.role?.claim === "primary" && names.get(serviceId) === "sql") void endFormer(shop);
    }
  });
  for (const { frame, id } of shop.state.services()) names.set(id, serviceName(frame).slice(7));
  return { shop, events, [Symbol.asyncDispose]: () => shop[Symbol.asyncDispose]() };
}

/** As former.sh does once the members have a primary. */
async function endFormer({ state, swarm }: ReleasedProject): Promise<void> {
  const former = state.serviceByName("myshop_sql-former");
  for (const { id } of former ? state.tasksOfService(former.id) : []) await swarm.hosts.end(id, 0);
}

function crashMembers(shop: ReleasedProject): void {
  shop.swarm.api.store.watch(({ events }) => {
    for (const event of events) {
      if (event.type !== "task" || event.after?.status.state !== "running") continue;
      const { id, revision, serviceId } = event.after;
      const { Hostname } = shop.state.revision(serviceId, revision)?.template.ContainerSpec ?? {};
      if (Hostname === "db-{{.Task.Slot}}") void shop.swarm.hosts.end(id, 1);
    }
  });
}

function servicesOf({ state }: ReleasedProject): string[] {
  return state
    .services()
    .map(({ frame }) => serviceName(frame).slice(7))
    .sort();
}

test("the members start after the former server has stopped, and the next deployment removes what has served its data", async () => {
  await using site = await start();
  const { events, shop } = site;
  const [before] = await shop.swarm.tasks("myshop_sql");
  const plan = await shop.deployed(compose(recipe()), "--plan");
  expect(plan.stdout).toContain("recreate service myshop_sql\n");
  expect(plan.stdout).toContain("PostgreSQL 16 becomes 17");
  expect(plan.stderr).not.toMatch(/begins to write|without its data/);

  await shop.deployed(compose(recipe()));
  expect(events.slice(4)).toEqual(["end sql", "start sql", "end sql-former"]);
  expect(await shop.swarm.tasks("myshop_sql")).toHaveLength(3);
  expect(await shop.swarm.tasks("myshop_sql-former")).toMatchObject([{ NodeID: before!.NodeID }]);

  const members = await shop.taskIds("sql");
  const { stderr, stdout } = await shop.deployed(compose(recipe()));
  expect(stdout).toMatch(/^Plan:\n( {2}remove service myshop_sql-(check|former)\n){2}(?! {2})/m);
  expect(stderr).not.toContain("keeps its old code");
  expect(servicesOf(shop)).toEqual(["sql", "sql-etcd", "web"]);
  expect(await shop.taskIds("sql")).toEqual(members);
  expect(await shop.output("volume ls")).toContain("myshop_data");
  expect((await shop.deployed(compose(recipe()))).stdout).toContain("nothing has changed");
});

test("neither files without x-postgres nor a rollback return to the former data unasked", async () => {
  await using site = await start();
  const { shop } = site;
  await shop.deployed(compose(recipe()));
  await shop.swarm.clock.sleep(10 * 60_000, new AbortController().signal);
  expect(await shop.history()).toEqual([expect.anything(), expect.stringContaining("2 succeeded")]);
  expect((await shop.deploy(compose())).stderr).toContain("with a later Skep than 0.5.0");
  expect((await shop.swarm.skep("rollback -p myshop 1")).stderr).toContain(
    "would return to myshop_data",
  );
  expect((await shop.deploy(compose(recipe(), { name: "other" }))).stderr).toContain(
    "has the database shop",
  );

  await shop.deployed(compose(recipe("database: other")), "--plan");

  await shop.output("rollback -p myshop --allow-outdated-volumes 1");
  expect(await shop.swarm.tasks("myshop_sql")).toHaveLength(1);
  expect((await shop.deploy(compose(recipe()))).stderr).toContain("is left from an earlier move");
  site.events.length = 0;
  await shop.deployed(compose(recipe(), { rest: NEW_VOLUMES }));
  expect(site.events).toContain("start sql-former");
});

test("after `stack rm`, the members return to their data unless the former server has run since", async () => {
  await using site = await start();
  const { shop } = site;
  const serve = () => shop.swarm.clock.sleep(60_000, new AbortController().signal);
  await serve();
  await shop.deployed(compose(recipe()));
  await serve();
  await shop.output("stack rm myshop");
  await shop.deployed(compose(recipe()), "--plan");

  await shop.deployed(compose());
  await serve();
  await shop.output("stack rm myshop");
  expect((await shop.deploy(compose(recipe()), "--plan")).stderr).toContain(
    "is left from an earlier move",
  );
  await shop.deployed(compose(recipe(), { rest: NEW_VOLUMES }), "--plan");
});

test("after `stack rm`, the user decides between the members and a directory of a host", async () => {
  const disks = new SimulatedDisks();
  for (const host of ["manager1", "n1", "n2"]) disks.paths.add(`${host}:/srv/pgdata`);
  await using shop = await startProject(disks);
  const data = "/srv/pgdata:/var/lib/postgresql/data";
  await shop.deployed(compose("", { data }));
  await shop.deployed(compose(recipe(), { data }));
  await shop.output("stack rm myshop");

  const file = compose(recipe(), { data });
  expect((await shop.deploy(file, "--plan")).stderr).toContain(
    "cannot tell whether it or the directory",
  );
  await shop.deployed(compose(recipe(), { data, rest: NEW_VOLUMES }), "--plan");
  await shop.deployed(file.replace('image: "postgres:16",', ""));
  expect(servicesOf(shop)).toEqual(["sql", "sql-etcd", "web"]);
});

test("a password that the files have is changed there, and not by a rotation", async () => {
  await using site = await start();
  const { shop } = site;
  // The application still has the password in a variable.
  const worker = "services:\n  worker: { image: web, secrets: [sql_password] }";
  const deployed = await shop.deployed(compose(recipe()).replace("services:", worker));
  expect(deployed.stderr).not.toContain("is ignored");
  const rotate = (name: string) =>
    shop.swarm.skep(`secret rotate --detach myshop_${name} -`, { input: "b" });
  const secrets = await shop.output("secret ls -q");
  const { status, stderr } = await rotate("sql_password");
  expect(stderr).toContain("change POSTGRES_PASSWORD");
  expect(status).toBe(1);
  expect(await shop.output("secret ls -q")).toBe(secrets);
  expect((await rotate("sql_archive")).status).toBe(0);
});

test("a password that the application mounts too is rotated with a warning", async () => {
  await using shop = await startProject();
  shop.folder.write("password.txt", "a");
  const file = (keys: string) => `
services:
  web: { image: web, secrets: [password] }
  sql: { ${keys} image: "postgres:16", volumes: ["data:/var/lib/postgresql/data"], secrets: [password],
    environment: [POSTGRES_PASSWORD_FILE=/run/secrets/password] }
volumes: { data: }
secrets: { password: { file: password.txt } }`;
  await shop.deployed(file(recipe()), "--detach");
  const { status, stderr } = await shop.swarm.skep("secret rotate --detach myshop_password -", {
    input: "b",
  });
  expect(stderr).toContain("put the new value there too");
  expect(status).toBe(0);
});

test("a server that is scaled to 0 moves without the check, and only from its own volume", async () => {
  await using site = await start();
  const { shop } = site;
  await shop.deploy(compose(recipe("", LACKING)));
  const { Env } = (await shop.service("sql-check")).Spec.TaskTemplate!.ContainerSpec!;
  expect(Env).toContain("DB_FORMER_SERVICE=myshop_sql");

  await shop.output("service scale myshop_sql=0");
  const data = "other:/var/lib/postgresql/data";
  expect((await shop.deploy(compose(recipe(), { data }))).stderr).toContain("would start empty");
  await shop.deployed(compose(recipe()));
  expect(servicesOf(shop)).toEqual(["sql", "sql-etcd", "sql-former", "web"]);
});

test("the undo of a failed move also starts a server that the user has scaled to 0", async () => {
  await using site = await start();
  const { shop } = site;
  await shop.output("service scale myshop_sql=0");
  crashMembers(shop);
  const { status, stderr } = await shop.deploy(compose(recipe("", "member")));
  expect(status, stderr).toBe(1);
  expect(await shop.taskIds("sql")).toHaveLength(1);
  expect((await shop.service("sql")).Spec.TaskTemplate?.ContainerSpec?.Image).toContain(
    "postgres:16",
  );
});

test("an image that lacks an extension fails while the former server runs, and the same volumes then do", async () => {
  await using site = await start();
  const { events, shop } = site;
  const { status, stderr } = await shop.deploy(compose(recipe("", LACKING)));
  expect(status, stderr).toBe(1);
  expect(events).not.toContain("end sql");
  await shop.deployed(compose(recipe()));
});

test.each(["./pgdata", "/srv/pgdata"])(
  "the data of %s is read where the former server had it",
  async (path) => {
    const disks = new SimulatedDisks();
    for (const host of ["manager1", "n1", "n2"]) disks.paths.add(`${host}:/srv/pgdata`);
    await using shop = await startProject(disks);
    const data = `${path}:/var/lib/postgresql/data`;
    await shop.deployed(
      compose("deploy: { placement: { constraints: [node.hostname==n2] } },", { data }),
    );
    const { Mounts } = (await shop.service("sql")).Spec.TaskTemplate!.ContainerSpec!;
    await shop.deployed(compose(recipe(), { data }));
    expect((await shop.service("sql-former")).Spec.TaskTemplate?.ContainerSpec?.Mounts).toEqual(
      Mounts,
    );
    expect(await shop.swarm.tasks("myshop_sql-former")).toMatchObject([
      { NodeID: shop.swarm.nodeId("n2") },
    ]);
  },
);

test("the directory of a Compose project is sent to the host that serves it to the members", async () => {
  const disks = new SimulatedDisks();
  await using shop = await startProject(disks);
  shop.folder.write("pgdata/global/pg_control", "\0");
  const file = compose(recipe(), { data: "./pgdata:/var/lib/postgresql/data" });
  const { status, stderr } = await shop.deploy(file, "", { env: { PATH: shop.folder.path } });
  expect(status, stderr).toBe(0);
  const { content, host } = disks.filled.get("myshop_pgdata")!;
  expect(content).toContain("volume/global/pg_control 644");
  expect(await shop.swarm.tasks("myshop_sql-former")).toMatchObject([
    { NodeID: shop.swarm.nodeId(host) },
  ]);
});

test("a move that fails is undone, and the former server returns to its volume", async () => {
  await using site = await start();
  const { shop } = site;
  crashMembers(shop);
  const { status, stderr } = await shop.deploy(compose(recipe("", "member")));
  expect(status, stderr).toBe(1);
  expect(site.events).toContain("end sql");
  expect(servicesOf(shop), stderr).toEqual(["sql", "sql-check", "web"]);
  expect((await shop.service("sql")).Spec.TaskTemplate?.ContainerSpec).toMatchObject({
    Image: expect.stringContaining("postgres:16") as string,
    Mounts: [{ Source: "myshop_data" }],
  });
});

test("the former server is not stopped in a cluster that has too few hosts for the members", async () => {
  await using site = await start();
  const { events, shop } = site;
  const [{ NodeID }] = (await shop.swarm.tasks("myshop_sql")) as [Task];
  await shop.output(
    `node update --availability pause ${NodeID === shop.swarm.nodeId("n1") ? "n2" : "n1"}`,
  );
  expect((await shop.deploy(compose(recipe()), "--timeout=20s")).status).toBe(1);
  expect(events).not.toContain("end sql");
});

test.each([
  ["another volume", "data:/var/lib/postgresql/data", "other:/var/lib/postgresql/data"],
  ["an anonymous volume", "/var/lib/postgresql/data", "/var/lib/postgresql/data"],
  ["a mount that the image's volume hides", "data:/var/lib/postgresql", "data:/var/lib/postgresql"],
])("a move that would not find the data is refused: %s", async (_name, before, after) => {
  await using shop = await startProject();
  await shop.deployed(compose("", { data: before }));
  const { stderr } = await shop.deploy(compose(recipe(), { data: after }));
  expect(stderr).toContain("myshop_sql would start empty");
  expect(servicesOf(shop)).toEqual(["sql", "web"]);
});

test("a later skep says that it updates the members, and an earlier one leaves them alone", async () => {
  await using site = await start();
  const { shop } = site;
  await shop.deployed(compose(recipe()));
  const setRevision = (revision: number) =>
    shop.output(`service update -d --label-add skep.recipe.revision=${revision} myshop_sql`);
  const plan = async (options = "") =>
    (await shop.deployed(compose(recipe(options)), "--plan")).stdout;
  expect(await plan("settings: { work_mem: 8MB }")).toContain(
    "apply the changed settings to myshop_sql",
  );
  await setRevision(RECIPE_REVISION - 1);
  expect(await plan()).toMatch(
    /update myshop_sql to the recipe of this Skep: .*\n {2}.*\n {2}An earlier/,
  );

  await setRevision(RECIPE_REVISION + 1);
  const before = await shop.service("sql");
  const { stderr, stdout } = await shop.deployed(compose(recipe(), { web: "web-2" }));
  expect(stdout).toContain("leave myshop_sql and myshop_sql-etcd as they are");
  expect(stderr).not.toContain("keeps its old code");
  expect(await shop.image()).toContain("web-2");
  for (const [options, flags] of [
    ["", "--prune"],
    ["settings: { work_mem: 8MB }", ""],
  ])
    expect((await shop.deploy(compose(recipe(options)), flags)).stderr).toContain("upgrade skep");
  // The release that has left the database out still has it.
  await shop.output("rollback -p myshop 2");
  await shop.output("rollback -p myshop 3");
  expect(servicesOf(shop)).toContain("sql-etcd");
  expect((await shop.service("sql")).ID).toBe(before.ID);
});

test("a copy of the recipe is updated in place, and its return is warned of", async () => {
  await using shop = await startProject();
  const copy = `
services:
  db: { image: database, volumes: ["db-member:/data"] }
  db-etcd: { image: database, volumes: ["db-etcd-member:/data"] }
volumes: { db-member: , db-etcd-member: }`;
  await shop.deployed(copy);
  const { ID } = await shop.service("db");
  const { stdout } = await shop.deployed(`services: { db: { ${recipe()} } }`, "--detach");
  expect(stdout).toContain("in place of the project's copy");
  expect((await shop.service("db")).ID).toBe(ID);
  expect((await shop.deploy(copy, "--plan")).stderr).toContain("returns to a copy of the recipe");
});
