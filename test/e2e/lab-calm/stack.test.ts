// A stack of ten services on three hosts, from its first deployment to its removal.
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { SKEP } from "../../../deploy/lab/built-programs.js";
import { commandLine, type CommandResult } from "../../setup/command-line.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { useOwnLab } from "../cluster/labs.js";

const HOSTS = ["host1", "host2", "host3"] as const;
const FILE = fileURLToPath(new URL("../shop-stack/compose.yaml", import.meta.url));
const SERVICE_LABEL = "com.docker.swarm.service.name";

/** All that a host's kernel and engine have for containers, except volumes. */
const LEFTOVERS = `
  docker ps --all --format '{{.Names}}'; docker network ls --format '{{.Name}}'
  ls /dev/shm; ls /sys/class/net; ip rule; ip route show table all; ip netns
  nft --stateless list ruleset
`;

describeWithLab("a stack of ten services", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 1 });

  /** `skep stack …` with these variables for the Compose file. */
  function stack(
    args: readonly string[],
    variables: Readonly<Record<string, string>> = {},
  ): Promise<CommandResult> {
    const { skepSocket } = cluster.lab.host("host1");
    const env = { ...process.env, SKEP_HOST: `unix://${skepSocket}`, ...variables };
    return commandLine([process.execPath, SKEP], env).run(["stack", ...args]);
  }

  function deploy(variables: Readonly<Record<string, string>> = {}): Promise<CommandResult> {
    return stack(["deploy", "--resolve-image", "never", "--timeout", "30s", "-c", FILE], variables);
  }

  /** Ids of the running containers by service. All must be healthy. */
  async function containers(): Promise<Readonly<Record<string, string[]>>> {
    const format = `{{.Label "${SERVICE_LABEL}"}} {{.ID}} {{.Status}}`;
    const lists = HOSTS.map((host) => cluster.engineOn(host).output(["ps", "--format", format]));
    const found: Record<string, string[]> = {};
    for (const line of (await Promise.all(lists)).flatMap((list) => list.split("\n").sort())) {
      const [service = "", id = ""] = line.split(" ");
      expect(line).toContain("(healthy)");
      (found[service] ??= []).push(id);
    }
    return found;
  }

  function leftovers(): Promise<string[]> {
    return Promise.all(
      HOSTS.map(async (host) => {
        const { status, stdout } = await cluster.lab.exec(host, ["sh", "-ec", LEFTOVERS]);
        expect(status).toBe(0);
        return stdout;
      }),
    );
  }

  /** The ingress network belongs to the cluster: it stays from the first published port on. */
  async function createIngress(): Promise<void> {
    const docker = cluster.dockerOn("host1");
    await docker.output([
      ...["service", "create", "--detach", "--no-resolve-image", "--stop-signal", "SIGKILL"],
      ...["--name", "first", "--mode", "global", "--publish", "8080:80"],
      ...["skep/busybox:1", "sleep", "1000"],
    ]);
    await eventuallyPasses(async () => {
      for (const text of await leftovers()) expect(text).toMatch(/first\.[^]* 8080 /);
    });
    await docker.output(["service", "rm", "first"]);
    await eventuallyPasses(async () => {
      for (const text of await leftovers()) expect(text).not.toMatch(/first\.| 8080 /);
    });
  }

  test("is deployed, updated, rolled back and removed without a trace", async () => {
    await createIngress();
    const before = await leftovers();

    const first = await deploy();
    expect(first).toMatchObject({ code: 0, stderr: "" });
    for (const text of ["migrate: completed", "agent: 3 out of 3 tasks", "api: 3 out of 3 tasks"]) {
      expect(first.stdout).toContain(text);
    }
    const created = await containers();
    const counts = Object.entries(created).map(([name, ids]) => [name, ids.length] as const);
    expect(Object.fromEntries(counts)).toEqual({
      ...{ shop_db: 1, shop_cache: 1, shop_metrics: 1, shop_search: 1, shop_mail: 1 },
      ...{ shop_api: 3, shop_web: 2, shop_worker: 2, shop_agent: 3 },
    });

    expect(await deploy({ WEB_VERSION: "2" })).toMatchObject({ code: 0, stderr: "" });
    // A start-first update completes without waiting for the old tasks to stop.
    await eventuallyPasses(async () => expect((await containers())["shop_web"]).toHaveLength(2));
    const updated = await containers();
    const { shop_web: old = [], ...others } = created;
    expect(updated).toMatchObject(others);
    expect(updated["shop_web"]?.filter((id) => !old.includes(id))).toHaveLength(2);

    const failed = await deploy({ WEB_VERSION: "2", API_COMMAND: "false" });
    expect(failed.code).toBe(1);
    expect(failed.stderr).toMatch(/^api: service rolled back: /m);
    await eventuallyPasses(async () => expect(await containers()).toEqual(updated));

    expect(await stack(["rm", "shop"])).toMatchObject({ code: 0, stderr: "" });
    expect(await deploy()).toMatchObject({ code: 0, stderr: "" });
    expect(Object.keys(await containers()).sort()).toEqual(Object.keys(created).sort());

    expect(await stack(["rm", "shop"])).toMatchObject({ code: 0, stderr: "" });
    await eventuallyPasses(async () => expect(await leftovers()).toEqual(before));
    const volumes = await Promise.all(
      HOSTS.map((host) => cluster.engineOn(host).output(["volume", "ls", "--format", "{{.Name}}"])),
    );
    const named = new Set(volumes.flatMap((list) => list.split("\n")).filter(Boolean));
    expect([...named].sort()).toEqual(["shop_data", "shop_metrics"]);
  });
});
