/** A deployment or rollback changes the password of a database, which other services use too. */
import { expect, test } from "vitest";

import { ReleasedProject } from "../setup/released-project.js";

/** `web` is listed first, and does not depend on `db`, which waits for `agent`. */
function compose({ agent = "agent", db = "database" } = {}): string {
  return `
services:
  web: { image: web, secrets: [password] }
  agent: { image: ${agent}, healthcheck: { test: [CMD, check], interval: 1s, start_period: 1m } }
  db:
    image: ${db}
    secrets: [password]
    x-primary: { cmd: [is-primary] }
    deploy: { replicas: 2, update_config: { delay: 10s } }
    depends_on: { agent: { condition: service_healthy } }
secrets:
  password: { file: ./password }
`;
}

class Site implements AsyncDisposable {
  /** The services that have got a task with a password which a task of the database lacked. */
  readonly early = new Set<string>();
  readonly project: ReleasedProject;
  readonly #seen = new Map<string, string[]>();

  private constructor(project: ReleasedProject) {
    this.project = project;
  }

  /** `reports` is a service outside the stack. */
  static async start(): Promise<Site> {
    const site = new Site(await ReleasedProject.start());
    const { project } = site;
    project.folder.write("password", "first");
    await project.deployed(compose());
    await project.output("service create --name reports --secret myshop_password reports");
    project.swarm.api.store.watch(() => site.#noteEarlyClients());
    return site;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.project[Symbol.asyncDispose]();
  }

  /** Lists the passwords of the tasks that should run. */
  passwordsOf(name: string): string[] {
    const { state } = this.project;
    const { id } = state.serviceByName(name)!;
    const passwords = state
      .tasksOfService(id)
      .filter(({ desired }) => desired === "running" || desired === "ready")
      .map(({ revision }) => state.revision(id, revision)!.template.ContainerSpec!.Secrets![0]!)
      .map(({ SecretID }) => state.secrets().find((secret) => secret.id === SecretID)!)
      .map(({ data }) => Buffer.from(data, "base64").toString());
    return [...new Set(passwords)];
  }

  async settledPasswordsOf(name: string): Promise<string[]> {
    await this.project.swarm.clock.sleep(30_000, new AbortController().signal);
    return this.passwordsOf(name);
  }

  #noteEarlyClients(): void {
    const accepted = this.passwordsOf("myshop_db");
    for (const name of ["myshop_web", "reports"]) {
      const passwords = this.passwordsOf(name);
      const gained = passwords.filter(
        (text) => !(this.#seen.get(name) ?? passwords).includes(text),
      );
      if (gained.some((text) => accepted.some((other) => other !== text))) this.early.add(name);
      if (passwords.length > 0) this.#seen.set(name, passwords);
    }
  }
}

test("no service gets a new password before every task of its database has it", async () => {
  await using site = await Site.start();
  site.project.folder.write("password", "second");
  const { stdout } = await site.project.deployed(compose({ agent: "warms-up-20s" }));
  expect(await site.settledPasswordsOf("reports")).toEqual(["second"]);
  expect(site.passwordsOf("myshop_web")).toEqual(["second"]);
  expect([...site.early]).toEqual([]);
  expect(stdout).not.toMatch(/db.*unchanged/);

  const rotation = "secret rotate --detach myshop_password -";
  const { stderr } = await site.project.swarm.skep(rotation, { input: "third" });
  expect(stderr).toContain("the next deployment of stack myshop takes this secret from its files");
});

test("a failed update of the database leaves the password of its clients alone", async () => {
  await using site = await Site.start();
  site.project.folder.write("password", "second");
  const { status } = await site.project.deploy(compose({ db: "crash" }));
  expect(status).toBe(1);
  expect(await site.settledPasswordsOf("reports")).toEqual(["first"]);
  expect([...site.early]).toEqual([]);
});

test("the next deployment gives the password to the clients that a failed one has left out", async () => {
  await using site = await Site.start();
  site.project.folder.write("password", "second");
  await site.project.deploy(compose({ db: "crash" }), "--rollback=false");
  expect(await site.settledPasswordsOf("reports")).toEqual(["first"]);

  const { stdout } = await site.project.deployed(compose());
  expect(stdout).toContain("update service reports to the current secret myshop_password");
  expect(await site.settledPasswordsOf("reports")).toEqual(["second"]);
  expect([...site.early]).toEqual([]);
  expect((await site.project.deployed(compose())).stdout).toContain("nothing has changed");
});

test("an undo does not take the password from the clients of a database that stays", async () => {
  await using site = await Site.start();
  const withData = (db: string, more = ""): string =>
    compose({ db })
      .replace(/deploy: .*/, "deploy: { replicas: 1 }\n    volumes: [data:/data]")
      .replace("services:\n", `volumes: { data: {} }\nservices:\n${more}`);
  await site.project.deployed(withData("database:1"));
  site.project.folder.write("password", "second");
  const { stderr } = await site.project.deploy(withData("database:2", "  api: { image: crash }\n"));
  expect(await site.settledPasswordsOf("myshop_db")).toEqual(["second"]);
  expect(site.passwordsOf("myshop_web")).toEqual(["second"]);
  expect(stderr).toContain("Nothing was undone, because");
});

test("a rollback returns the former password to the services outside the stack too", async () => {
  await using site = await Site.start();
  site.project.folder.write("password", "second");
  await site.project.deployed(compose());
  expect(await site.settledPasswordsOf("reports")).toEqual(["second"]);

  const { status, stderr } = await site.project.swarm.skep("rollback -p myshop 1");
  expect(status, stderr).toBe(0);
  expect(stderr).toContain("service reports is updated too");
  expect(await site.settledPasswordsOf("reports")).toEqual(["first"]);
  expect([...site.early]).toEqual([]);
});

test("an operator's rollback is refused at once if a client needs an administrator", async () => {
  await using site = await Site.start();
  site.project.folder.write("password", "second");
  await site.project.deployed(compose());
  await site.project.output("service update --mount-add type=bind,src=/srv,dst=/srv reports");
  const plan = { path: "/skep/v1/stacks/myshop/rollback/plan", body: { To: 1 } };
  const { text } = await site.project.swarm.api.callAs("operator", plan);
  expect(text).toContain("needs the role admin");
});

test("the timeout of a deployment begins again when a database has the new password", async () => {
  await using project = await ReleasedProject.start();
  const client = (image: string): string => `
services:
  web:
    image: ${image}
    secrets: [password]
    healthcheck: { test: [CMD, check], interval: 1s, start_period: 1m }
secrets:
  password: { external: true }
`;
  await project.swarm.skep("secret create password -", { input: "first" });
  await project.output("network create --driver overlay back");
  await project.output(
    "service create --name db --secret password --network back --primary-cmd check --replicas 2 --update-delay 20s database",
  );
  await project.deployed(client("web"));

  // The wait for the database and the warm-up each fit into the timeout, but not both.
  await project.swarm.skep("secret rotate --detach password -", { input: "second" });
  const slowClient = client("warms-up-15s");
  const { status, stderr } = await project.deployWhile(slowClient, "--timeout 35s", async () => {
    await project.swarm.clock.advance(20_000);
    expect((await project.service("web")).UpdateStatus?.Message).toContain("waits until db");
  });
  expect(status, stderr).toBe(0);
  expect(await project.image()).toBe("warms-up-15s:latest");
});
