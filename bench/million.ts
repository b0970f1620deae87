/**
 * A million tasks of a thousand services on five thousand nodes, and the same at a tenth and at a
 * hundredth of that size: time and memory must grow no faster than the tasks. Then the same question
 * for stacks with networks, published ports and routes, on up to a thousand nodes.
 *
 * The agents are real, but their engines and disks are simulated. They run in ten processes of
 * lower priority, which each start eight sessions at a time and, unlike the managers, have larger
 * heaps than V8's default. These processes pause while the managers are busy
 * (`agents_pause_ms_max`). Among 500 nodes, heartbeats are 1.25 s apart and a node may be silent
 * for 3.75 s, so a pause above 2.5 s can get nodes marked down. A process that was suspended for 2
 * s lost none of its 50 nodes; after 2.8 s it lost 43. This is the likely cause when a run of that
 * size loses a few nodes.
 *
 * A full garbage collection stops the leader, and so `service ls`, for 2 to 3 s. The leader needs
 * most of a core: 22 % applies commands, 14 % sends assignments, and 11 % is garbage collection. To
 * be faster, agents need their own cores, and garbage collection a free core or tasks outside the
 * heap.
 *
 * In the published comparison with 0.3.0, the versions took turns, the data directories were in
 * memory, and a profiler ran for a part of each second run. The limit for joins in the benchmark of
 * 0.3.0 was raised, and the CPU times come from `ps`. The runs of 0.3.0 differ as much as the two
 * versions do. The leaders' profiles are alike, except for encoding assignments (5 % instead of 2
 * %) and for the rules of problems (1 %).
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
