/**
 * A million tasks of a thousand services on five thousand nodes, and the same at a tenth and at a
 * hundredth of that size: time and memory must grow no faster than the tasks.
 */
import { runScenario, TASKS_PER_NODE } from "./million/scenario.js";
import type { Figure, Progress, Report } from "./report.js";

const NODES = [50, 500, 5_000];
/** These figures are compared with those of the next smaller cluster. */
const GROWING = ["running_s", "manager_peak_mb", "tenth_replaced_s", "catch_up_s"];
const TO_REACH: Readonly<Record<string, number>> = {
  running_s_1000000: 300,
  bytes_per_task_1000000: 2_500,
};

/** @param sizes numbers of nodes, ascending */
export async function benchMillion(progress: Progress, sizes = NODES): Promise<Report> {
  const figures: Figure[] = [];
  let smaller: { readonly tasks: number; readonly figures: readonly Figure[] } | undefined;
  for (const nodes of sizes) {
    const tasks = nodes * TASKS_PER_NODE;
    const measured = await runScenario(nodes, progress);
    for (const figure of measured) {
      const name = `${figure.name}_${tasks}`;
      const target = TO_REACH[name];
      const before = smaller?.figures.find((one) => one.name === figure.name);
      const peers =
        smaller && before && GROWING.includes(figure.name)
          ? [{ name: `${smaller.tasks} tasks`, value: before.value, target: tasks / smaller.tasks }]
          : undefined;
      figures.push({ ...figure, name, ...(target && { target }), ...(peers && { peers }) });
    }
    smaller = { tasks, figures: measured };
  }
  return { bench: "million", figures };
}
