/** Services with images of a private registry: logins that are missing, wrong, expired and renewed. */
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";

import { useCalmLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { type Password, PrivateRegistry, USER } from "../../e2e/private-registry.js";
import type { CommandLine } from "../../setup/command-line.js";
import { describeWithLab } from "../../setup/requirements.js";

const HOSTS = ["host1", "host2"] as const;
const ON_EACH = [
  "--detach",
  "--mode",
  "global",
  "--restart-delay",
  "100ms",
  "--stop-signal",
  "SIGKILL",
];
const SLEEP = ["sleep", "10000"];

/** Removes the images of both registries, with all containers, which would keep their content. */
const FORGET = `
  set -e
  docker container ls --all --quiet --filter name=reg- | xargs --no-run-if-empty docker container rm --force
  docker image ls --quiet --filter 'reference=*/team/app' | sort -u | xargs --no-run-if-empty docker image rm --force`;

describeWithLab("a private registry", () => {
  const cluster = useCalmLab("reg-");
  let registry: PrivateRegistry;
  let skep: CommandLine;

  beforeAll(async () => {
    registry = await PrivateRegistry.start(cluster.lab);
    skep = cluster.skepOn("host1");
    await skep.output(["node", "update", "--availability", "drain", "host3"]);
    const engine = cluster.engineOn("host1");
    await eventuallyPasses(() => dockerLogin("first"));
    const image = `${registry.basic}/team/app:1`;
    await engine.output(["create", "--name", "reg-base", "skep/busybox:1"]);
    await engine.output(["commit", "reg-base", image]);
    await engine.output([...config(), "push", image]);
  });

  afterAll(async () => {
    await registry.stop();
  });

  afterEach(async () => {
    const services = await skep.output(["service", "ls", "--quiet"]);
    if (services !== "") await skep.output(["service", "rm", ...services.split("\n")]);
    const logins = await skep.output(["registry", "ls", "--format", "{{.Server}}"]);
    for (const server of logins.split("\n").filter(Boolean))
      await skep.output(["registry", "logout", server]);
    registry.setPassword("first");
  });

  /** The docker CLI's own logins, apart from the user's. */
  function config(): string[] {
    return ["--config", join(registry.folder, "docker-config")];
  }

  async function dockerLogin(password: Password): Promise<void> {
    const login = [...config(), "login", "--username", USER, "--password-stdin", registry.basic];
    const { code, stderr } = await cluster.engineOn("host1").run(login, password);
    expect([code, stderr]).toEqual([0, expect.any(String)]);
  }

  async function login(server: string, password: string): Promise<string> {
    const args = ["registry", "login", "--username", USER, "--password-stdin", server];
    const { stdout, stderr } = await skep.run(args, password);
    return stdout + stderr;
  }

  /** The image, which no host has any more. */
  async function missingImage(server: string): Promise<string> {
    for (const host of HOSTS) {
      // Fails while skepd removes the same containers.
      await eventuallyPasses(async () => {
        const { status, stderr } = await cluster.lab.exec(host, ["sh", "-c", FORGET]);
        expect([status, stderr]).toEqual([0, ""]);
      });
    }
    return `${server}/team/app:1`;
  }

  async function setAvailability(availability: "active" | "drain"): Promise<void> {
    for (const host of HOSTS)
      await skep.output(["node", "update", "--availability", availability, host]);
  }

  async function runsOnEach(service: string): Promise<void> {
    await cluster.converged();
    const list = ["service", "ps", "--filter", "desired-state=running", "--format", "{{.Node}}"];
    expect((await skep.output([...list, service])).split("\n").sort()).toEqual(HOSTS);
  }

  async function failsWith(service: string, reason: RegExp): Promise<void> {
    await eventuallyPasses(async () => {
      const flags = ["--no-trunc", "--format", "{{.Error}}"];
      expect(await skep.output(["service", "ps", ...flags, service])).toMatch(reason);
    });
  }

  test("needs a login, which waiting services use at once", async () => {
    const image = await missingImage(registry.basic);
    const create = ["service", "create", ...ON_EACH, "--no-resolve-image", "--name", "reg-web"];
    await skep.output([...create, image, ...SLEEP]);
    await failsWith(
      "reg-web",
      new RegExp(
        `No such image: ${image} \\(registry ${registry.basic}: .*no basic auth credentials; ` +
          `if it needs a login: skep registry login ${registry.basic}\\)`,
      ),
    );
    expect(await login(registry.basic, "wrong")).toMatch(/unauthorized/i);
    expect(await skep.output(["registry", "ls", "--format", "{{.Server}}"])).toBe("");

    const terminal = skep.startInTerminal(["registry", "login", registry.basic]);
    await terminal.waitForOutput(/Username: $/);
    terminal.send(`${USER}\n`);
    await terminal.waitForOutput(/Password: $/);
    terminal.send("first\n");
    const { code, stdout } = await terminal.finished;
    expect([code, stdout]).toEqual([0, expect.stringMatching(/Password: \s*Login Succeeded\s*$/)]);
    await runsOnEach("reg-web");
    const format = "{{.Server}} {{.Username}} {{.Services}}";
    const listed = await skep.output(["registry", "ls", "--format", format]);
    expect(listed).toBe(`${registry.basic} ${USER} reg-web`);
  });

  describe.each(["basic", "tokens"] as const)("with the kind of login %s", (kind) => {
    test("an expired login is renewed in one place", async () => {
      const server = registry[kind];
      const image = await missingImage(server);
      expect(await login(server, "first")).toBe("Login Succeeded\n");
      await skep.output(["service", "create", ...ON_EACH, "--name", "reg-web", image, ...SLEEP]);
      const format = ["--format", "{{.Spec.TaskTemplate.ContainerSpec.Image}}"];
      const pinned = await skep.output(["service", "inspect", ...format, "reg-web"]);
      expect(pinned).toMatch(/team\/app:1@sha256:[0-9a-f]{64}$/);
      await runsOnEach("reg-web");

      registry.setPassword("second");
      await setAvailability("drain");
      await eventuallyPasses(async () => {
        for (const host of HOSTS)
          expect(await cluster.engineOn(host).output(["ps", "-q"])).toBe("");
      });
      await missingImage(server);
      await setAvailability("active");
      await failsWith(
        "reg-web",
        new RegExp(`registry ${server}: .*unauthorized.*skep registry login`),
      );
      expect(await login(server, "second")).toBe("Login Succeeded\n");
      await runsOnEach("reg-web");
    });
  });

  test("the next host of an update pulls the image while its old task runs", async () => {
    const [old, next] = [`${registry.basic}/team/app:1`, `${registry.basic}/team/app:2`];
    const engine = cluster.engineOn("host1");
    await engine.output(["create", "--name", "reg-next", "skep/busybox:1"]);
    await engine.output(["commit", "reg-next", next]);
    await engine.output([...config(), "push", next]);
    await missingImage(registry.basic);
    await login(registry.basic, "first");
    const slowly = ["--update-delay", "1h"];
    await skep.output([
      "service",
      "create",
      ...ON_EACH,
      ...slowly,
      "--name",
      "reg-web",
      old,
      ...SLEEP,
    ]);
    await runsOnEach("reg-web");
    await skep.output(["service", "update", "--detach", "--image", next, "reg-web"]);
    const list = ["image", "ls", "--quiet", `${registry.basic}/team/app`];
    await eventuallyPasses(async () => {
      for (const host of HOSTS)
        expect((await cluster.engineOn(host).output(list)).split("\n")).toHaveLength(2);
    });
    const images = [
      "service",
      "ps",
      "--filter",
      "desired-state=running",
      "--format",
      "{{.Image}}",
      "reg-web",
    ];
    // The desired state of the first new task is "ready" until its predecessor has stopped.
    await eventuallyPasses(async () => {
      expect((await skep.output(images)).split("\n").sort()).toEqual([old, next]);
    });
  });

  test("accepts the login that the docker CLI sends with a service", async () => {
    const image = await missingImage(registry.basic);
    await dockerLogin("first");
    const create = ["service", "create", "--with-registry-auth", ...ON_EACH, "--name", "reg-web"];
    await cluster.dockerOn("host1").output([...config(), ...create, image, ...SLEEP]);
    await runsOnEach("reg-web");
  });
});
