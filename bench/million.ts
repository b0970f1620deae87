/**
 * A million tasks of a thousand services on five thousand nodes, and the same at a tenth and at a
 * hundredth of that size: time and memory must grow no faster than the tasks. Then the same question
 * for stacks with networks, published ports and routes, on up to a thousand nodes.
 */
import { runScenario, TASKS_PER_NODE } from "./million/scenario.js";
import { runStacks } from "./million/stacks.js";
import type { Figure, Progress, Report } from "./report.js";

const TO_REACH: Readonly<Record<string, number>> = {
  running_s_1000000: 300,
  bytes_per_task_1000000: 2_500,
};

interface Series {
  readonly run: (nodes: number, progress: Progress) => Promise<Figure[]>;
  /** Ends the names of the figures. */
  readonly sizeOf: (nodes: number) => string;
  /** These figures may grow as the nodes do. */
  readonly growing: readonly string[];
  /** These must not grow. */
  readonly steady: readonly string[];
}

const PLAIN: Series = {
  run: runScenario,
  sizeOf: (nodes) => String(nodes * TASKS_PER_NODE),
  growing: ["running_s", "manager_peak_mb", "tenth_replaced_s", "catch_up_s"],
  steady: [],
};

const STACKS: Series = {
  run: runStacks,
  sizeOf: (nodes) => `${nodes}_stacks`,
  growing: ["running_s", "manager_peak_mb", "sent_mb", "change_s"],
  steady: ["change_bytes_per_node"],
};

/** @param sizes numbers of nodes, ascending; with them, only the plain tasks are run */
export async function benchMillion(progress: Progress, sizes?: readonly number[]): Promise<Report> {
  const plain = await measure(PLAIN, sizes ?? [50, 500, 5_000], progress);
  const stacks = sizes === undefined ? (await benchMillionStacks(progress)).figures : [];
  return { bench: "million", figures: [...plain, ...stacks] };
}

export async function benchMillionStacks(
  progress: Progress,
  sizes: readonly number[] = [100, 1_000],
): Promise<Report> {
  return { bench: "million-stacks", figures: await measure(STACKS, sizes, progress) };
}

async function measure(
  { growing, run, sizeOf, steady }: Series,
  sizes: readonly number[],
  progress: Progress,
): Promise<Figure[]> {
  const figures: Figure[] = [];
  let smaller: { readonly nodes: number; readonly figures: readonly Figure[] } | undefined;
  for (const nodes of sizes) {
    const measured = await run(nodes, progress);
    for (const figure of measured) {
      const name = `${figure.name}_${sizeOf(nodes)}`;
      const target = TO_REACH[name];
      const before = smaller?.figures.find((one) => one.name === figure.name);
      const grows = growing.includes(figure.name);
      const peers =
        smaller && before && (grows || steady.includes(figure.name))
          ? [
              {
                name: `${smaller.nodes} nodes`,
                value: before.value,
                target: grows ? nodes / smaller.nodes : 1,
              },
            ]
          : undefined;
      figures.push({ ...figure, name, ...(target && { target }), ...(peers && { peers }) });
    }
    smaller = { nodes, figures: measured };
  }
  return figures;
}
