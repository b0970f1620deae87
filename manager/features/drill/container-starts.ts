/** Asks the engines when they have started the containers of tasks. */
import { Limiter } from "../../../shared/async/limiter.js";
import { abortable } from "../../../shared/async/signals.js";
import { within } from "../../../shared/async/time-limit.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { callEngine, type ExecOptions } from "../../dispatcher/node-access/tunnels/task-exec.js";
import type { ContainerStarts } from "./core/start-time.js";

const REQUESTS_AT_ONCE = 4;
/** A deployment ends with a prediction, so a slow host must not hold it up for long. */
const LIMIT_MS = 2 * SECOND_MS;

interface InspectedContainer {
  readonly State?: { readonly StartedAt?: string };
}

/** A task whose engine does not answer in time is left out. */
export async function readContainerStarts(
  options: ExecOptions & { readonly logger: Logger },
  tasks: readonly Task[],
): Promise<ContainerStarts> {
  const starts = new Map<TaskId, number>();
  const limiter = new Limiter(REQUESTS_AT_ONCE);
  const read = async (limited: ExecOptions, { id, nodeId, status }: Task): Promise<void> => {
    if (nodeId === undefined || status.container === undefined || limited.signal.aborted) return;
    const path = `/containers/${status.container.containerId}/json`;
    try {
      const answer = callEngine<InspectedContainer>(limited, nodeId, path);
      const { StartedAt } = (await abortable(answer, limited.signal)).State ?? {};
      if (StartedAt !== undefined) starts.set(id, Date.parse(StartedAt));
    } catch (error) {
      options.logger.debug({ error, taskId: id }, "the start of a container cannot be read");
    }
  };
  await within(options, LIMIT_MS, "reading the starts of containers", (limited) =>
    Promise.all(tasks.map((task) => limiter.run(() => read(limited, task)))),
  );
  return starts;
}
