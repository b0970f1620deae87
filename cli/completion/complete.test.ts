import { describe, expect, test } from "vitest";

import { CLI_FEATURES } from "../features/features.js";
import { list } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { complete } from "./complete.js";

const CONTEXT = {
  env: { HOME: "/root", HOST: "a", PATH: "/bin" },
  globalFlags: { host: list("…", { short: "H" }), version: toggle("…", { short: "v" }) },
  namesOf: (object: string) => Promise.resolve([`${object}-b`, `${object}-a`]),
  projectServices: () => Promise.resolve([]),
  readText: () => "",
};

/** `_` stands for an empty word at the cursor. */
async function offered(line: string): Promise<string> {
  const words = line.split(" ").map((word) => (word === "_" ? "" : word));
  const { candidates, directive } = await complete(words, CONTEXT);
  return [
    ...candidates.map(({ word }) => word),
    ...(directive === "space" ? [] : [`:${directive}`]),
  ].join(" ");
}

describe("candidates", () => {
  test("the first word is any command, of the core or of a feature", async () => {
    const ofCore =
      "add audit backup client-cert cluster completion config context cp dashboard deploy docs drill events exec export history image import info logs network node operation port-forward problem ps registry restart rollback route router run scale secret service stack status swarm system task top version volume webhook";
    const ofFeatures = CLI_FEATURES.flatMap(({ groups = [] }) => groups).map(({ name }) => name);
    expect(await offered("_")).toBe([...ofCore.split(" "), ...ofFeatures].toSorted().join(" "));
  });

  test.each([
    ["s", "scale secret service stack status swarm system"],
    ["--", "--help --host --version"],
    ["-H x s", "scale secret service stack status swarm system"],
    ["--host=x n", "network node"],
    ["events --filter type=t", "type=task"],
    ["node _", "demote drain inspect ls promote ps rm update"],
    ["node p", "promote ps"],
    ["nope _", ""],
    ["service nope _", ""],
    ["service ps _", "service-a service-b"],
    ["service ps service-a _", "service-b"],
    ["service ps -q service-", "service-a service-b"],
    ["service inspect service-b", "service-b"],
    ["service rollback service-a _", ""],
    ["service scale s", "service-a= service-b= :no-space"],
    ["node ps n", "node-a node-b"],
    ["service ls --f", "--filter --format"],
    ["service ls -", "--filter --format --help --quiet"],
    ["service create --mode _", "global global-job replicated replicated-job"],
    ["service create --mode=g", "--mode=global --mode=global-job"],
    ["service create --mode global --update-order s", "start-first stop-first"],
    ["service create --network _", "network-a network-b"],
    ["service create -d --secret secret-", "secret-a secret-b"],
    ["service create -e HO", "HOME HOST"],
    ["service create --env-file _", ":files"],
    ["service create --name _", ""],
    ["secret create _", ""],
    ["secret create name _", ":files"],
    ["config rotate _", "config-a config-b"],
    ["config rotate config-a _", ":files"],
    ["secret rm secret-a _", "secret-b"],
    ["registry logout _", "registry-a registry-b"],
    ["service explain s", "service-a service-b"],
    ["task explain _", "task-a task-b"],
    ["service plan _", "create update"],
    ["service plan u", "update"],
    ["service plan nope _", ""],
    ["service plan update --repl", "--replicas --replicas-max-per-node"],
    ["service plan update --force s", "service-a service-b"],
    ["service plan create busybox _", ":files"],
    ["service create busybox _", ":files"],
    ["service create busybox --na", ":files"],
    ["service update --update-fail", "--update-failure-action"],
    ["service update --bogus=x", ""],
    ["swarm join-token _", "manager worker"],
    ["swarm init --availability d", "drain"],
    ["node update --role _", "manager worker"],
    ["completion _", "bash fish zsh"],
    ["info _", ""],
  ])("%s", async (line, words) => {
    expect(await offered(line)).toBe(words);
  });
});

test("a flag is offered with its summary", async () => {
  const { candidates } = await complete(["service", "ps", "--no-t"], CONTEXT);
  expect(candidates).toEqual([{ word: "--no-trunc", summary: "Do not truncate output" }]);
});
