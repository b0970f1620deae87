/**
 * `npm run sim`: simulates clusters for a range of seeds, and prints each failure with its seed and
 * the command to replay it. Simulates managers and their consensus by default, and agents with
 * `agents`.
 */
import { availableParallelism } from "node:os";

import { Command, InvalidArgumentError, Option } from "commander";

import { loadDeveloperFiles } from "../../deploy/developer-files.js";
import { FAULT_SCENARIOS, type FaultScenario, simulationOf } from "./cluster/fault-scenarios.js";
import { runSimulation } from "./cluster/run-simulation.js";
import { type ManagersFlags, simulateManagers } from "./raft/simulate.js";
import type { Simulation } from "./simulation.js";

interface AgentsFlags {
  readonly kind: readonly FaultScenario[];
  readonly first: number;
  readonly seeds: number;
}

const simulations = Object.entries(
  await loadDeveloperFiles<Simulation>(new URL(".", import.meta.url), "simulation"),
);

const program = new Command("npm run sim --")
  .description("Clusters with simulated faults: managers that agree on a log.")
  .enablePositionalOptions()
  .option("--seeds <number>", "how many seeds", wholeNumber, 1_000)
  .option("--from <number>", "the first seed", wholeNumber, 1)
  .option("--workers <number>", "number of worker processes", wholeNumber, availableParallelism())
  .option("--trace", "print the events of each run")
  .option("--only <numbers>", "only these faults of the plan, such as 3,7", numbers)
  .option("--shrink", "remove faults from a failing plan while it still fails")
  .action(async (flags: ManagersFlags) => {
    const [, chosen] = simulations.find(([name]) => name in flags) ?? [];
    process.exitCode = await (chosen?.run(flags) ?? simulateManagers(flags));
  });
for (const [name, { summary }] of simulations) program.option(`--${name}`, summary);

program
  .command("agents")
  .description("agents, managers and the network between them: which nodes are marked down")
  .addOption(
    new Option("--kind <kind...>", "kinds of faults")
      .choices(FAULT_SCENARIOS)
      .default(FAULT_SCENARIOS),
  )
  .option("--first <number>", "the first seed", wholeNumber, 0)
  .option("--seeds <number>", "how many seeds", wholeNumber, 100)
  .action(agents);

await program.parseAsync();

async function agents({ kind: kinds, first, seeds }: AgentsFlags): Promise<void> {
  for (const kind of kinds) {
    for (let number = first; number < first + seeds; number++) {
      const { violations, log } = await runSimulation(simulationOf(kind, number));
      if (violations.length === 0) continue;
      console.log(`${log}\n\n${kind} ${number}:\n${violations.join("\n")}`);
      process.exitCode = 1;
      return;
    }
    console.log(`${kind}: ${seeds} seeds, no violations`);
  }
}

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("a whole number is needed");
  return Number(text);
}

function numbers(text: string): number[] {
  return text === "" ? [] : text.split(",").map(wholeNumber);
}
