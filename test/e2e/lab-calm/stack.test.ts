// A stack of ten services on three hosts, from its first deployment to its removal.
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { SKEP } from "../../../deploy/lab/built-programs.js";
import { commandLine, type CommandResult } from "../../setup/command-line.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";
import { useCalmLab } from "../cluster/labs.js";
import { hostInventory } from "../cluster/leftovers.js";
import { HOSTS } from "../cluster/test-cluster.js";
import { eventuallyPasses } from "../eventually.js";

const FILE = fileURLToPath(new URL("ten-services/compose.yaml", import.meta.url));
const SERVICE_LABEL = "com.docker.swarm.service.name";

describeWithLab("a stack of ten services", () => {
  const cluster = useCalmLab("ten_");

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
    return stack(
      ["deploy", "--resolve-image", "never", "--timeout", `${patienceMs(120_000)}ms`, "-c", FILE],
      variables,
    );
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

  test("is deployed, updated, rolled back and removed without a trace", async () => {
    const before = await hostInventory(cluster.lab);

    const first = await deploy();
    expect(first).toMatchObject({ code: 0, stderr: "" });
    for (const text of ["migrate: completed", "agent: 3 out of 3 tasks", "api: 3 out of 3 tasks"]) {
      expect(first.stdout).toContain(text);
    }
    const created = await containers();
    const counts = Object.entries(created).map(([name, ids]) => [name, ids.length] as const);
    expect(Object.fromEntries(counts)).toEqual({
      ...{ ten_db: 1, ten_cache: 1, ten_metrics: 1, ten_search: 1, ten_mail: 1 },
      ...{ ten_api: 3, ten_web: 2, ten_worker: 2, ten_agent: 3 },
    });

    expect(await deploy({ WEB_VERSION: "2" })).toMatchObject({ code: 0, stderr: "" });
    // A start-first update completes without waiting for the old tasks to stop.
    await cluster.converged();
    const updated = await containers();
    const { ten_web: old = [], ...others } = created;
    expect(updated).toMatchObject(others);
    expect(updated["ten_web"]?.filter((id) => !old.includes(id))).toHaveLength(2);

    const failed = await deploy({ WEB_VERSION: "2", API_COMMAND: "false" });
    expect(failed.code).toBe(1);
    expect(failed.stderr).toMatch(/^api: service rolled back: /m);
    await cluster.converged();
    expect(await containers()).toEqual(updated);

    expect(await stack(["rm", "ten"])).toMatchObject({ code: 0, stderr: "" });
    expect(await deploy()).toMatchObject({ code: 0, stderr: "" });
    expect(Object.keys(await containers()).sort()).toEqual(Object.keys(created).sort());

    expect(await stack(["rm", "ten"])).toMatchObject({ code: 0, stderr: "" });
    await eventuallyPasses(async () => expect(await hostInventory(cluster.lab)).toEqual(before));
    const volumes = await Promise.all(
      HOSTS.map((host) => cluster.engineOn(host).output(["volume", "ls", "--format", "{{.Name}}"])),
    );
    const named = new Set(volumes.flatMap((list) => list.split("\n")).filter(Boolean));
    expect([...named].sort()).toEqual(["ten_data", "ten_metrics"]);
  });

  test("a file that both command lines deploy in turn keeps its task", async () => {
    const web = "{ image: skep/busybox:1, command: sleep 1000, stop_signal: SIGKILL }";
    const file = `version: "3.8"\nservices: { web: ${web} }`;
    const line = "stack deploy --detach --resolve-image never -c - ten_both".split(" ");
    const [docker, skep] = [cluster.dockerOn("host1"), cluster.skepOn("host1")];
    const tasks = new Set<string>();
    for (const program of [docker, skep, docker]) {
      expect(await program.run(line, file)).toMatchObject({ code: 0 });
      await cluster.converged();
      tasks.add(await cluster.docker(["service", "ps", "--quiet", "ten_both_web"]));
    }
    expect([...tasks]).toEqual([expect.stringMatching(/^\w+$/)]);
  });
});
