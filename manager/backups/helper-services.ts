/** The short-lived services of operations, and the commands in their containers. */
import { MINUTE_MS } from "../../shared/core/time.js";
import { completeServiceSpec } from "../../shared/docker-api/defaults.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { BACKUP_HELPER_LABEL } from "../../shared/model/backup.js";
import { newId, type ServiceId } from "../../shared/model/ids.js";
import { VOLUMES_STAY_LABEL } from "../../shared/model/local-volumes.js";
import { revisionHash } from "../../shared/model/revision.js";
import type { Task } from "../../shared/model/task.js";
import { isTerminal } from "../../shared/model/task-state.js";
import { printable } from "../../shared/printable-text.js";
import {
  execInTask,
  type ExecRequest,
  type ExecResult,
  type TaskContainer,
} from "../node-access/tunnels/task-exec.js";
import { isOnDownNode } from "../orchestration/orchestrator/core/node-eligibility.js";
import { hasStopped } from "../orchestration/orchestrator/core/slot.js";
import type { Operation, Work } from "./operation.js";

/** Enough to pull an image, and for a database to become healthy on a large copy. */
const START_LIMIT_MS = 30 * MINUTE_MS;
/** Beyond the grace period of any database. */
const STOP_LIMIT_MS = 15 * MINUTE_MS;
/** A list of some 50,000 snapshots. */
const OUTPUT_BYTES_MAX = 32 * 1024 * 1024;
const CAUSE_LENGTH_MAX = 400;

export interface HelperSpec {
  /** Ends the name of its service. */
  readonly purpose: string;
  /** What messages call it. */
  readonly title: string;
  readonly template: TaskSpec;
  /** The service whose login pulls the image. */
  readonly loginOf?: ServiceId;
}

/** The helper has stopped when this resolves. If `work` fails, the keeper removes it. */
export async function withHelper<T>(
  operation: Operation,
  spec: HelperSpec,
  work: (container: TaskContainer) => Promise<T>,
): Promise<T> {
  const id = await createHelper(operation, spec);
  const task = (): Task | undefined => operation.view.tasksOfService(id)[0];
  const failure = (): string =>
    `${spec.title} did not start: ${task()?.status.error ?? task()?.status.message ?? "it was removed"}`;
  const running = (): TaskContainer | undefined => {
    const state = task()?.status.state ?? "new";
    if (isTerminal(state) || operation.view.service(id) === undefined)
      throw new FailedPreconditionError(failure());
    return containerOf(task());
  };
  const result = await work(await operation.until(running, START_LIMIT_MS, failure));
  await removeHelpers(operation, [id]);
  return result;
}

/** Undefined unless the task runs. */
export function containerOf(task: Task | undefined): TaskContainer | undefined {
  const { container, state } = task?.status ?? {};
  if (state !== "running" || task?.nodeId === undefined || container === undefined)
    return undefined;
  return { nodeId: task.nodeId, containerId: container.containerId };
}

async function createHelper(operation: Operation, spec: HelperSpec): Promise<ServiceId> {
  const id = newId<ServiceId>(operation.options.random);
  const { TaskTemplate: template, ...frame } = completeServiceSpec({
    Name: operation.nameOf(spec.purpose),
    Labels: { [BACKUP_HELPER_LABEL]: operation.volume, [VOLUMES_STAY_LABEL]: "false" },
    TaskTemplate: spec.template,
  });
  await operation.update((record, tx) => {
    const times = { createdAtMs: tx.atMs, updatedAtMs: tx.atMs };
    const hash = revisionHash(template);
    const revision = { serviceId: id, number: 1, createdAtMs: tx.atMs, template, hash };
    const service = { id, version: 0, ...times, frame, revision: 1 };
    tx.apply({ kind: "create-service", service, revision });
    const login = spec.loginOf && tx.view.registryCredential(spec.loginOf);
    if (login) tx.apply({ kind: "put-registry-credential", registryCredential: { ...login, id } });
    return record;
  });
  return id;
}

/** Resolves once their tasks have stopped, or their nodes are down. */
export async function removeHelpers(work: Work, ids: readonly ServiceId[]): Promise<void> {
  if (ids.length === 0) return;
  await work.options.store.update((tx) => {
    for (const serviceId of ids)
      if (tx.view.service(serviceId) !== undefined) tx.apply({ kind: "remove-service", serviceId });
  });
  const haveStopped = (): boolean =>
    ids
      .flatMap((id) => work.view.tasksOfService(id))
      .every((task) => hasStopped(task) || isOnDownNode(work.view, task));
  await work.until(haveStopped, STOP_LIMIT_MS, () => "a container of the operation does not stop");
}

export interface HelperCommand extends ExecRequest {
  /** What messages call it. */
  readonly title: string;
  /** These are removed from its error output, which viewers and chats get. */
  readonly credentials?: readonly string[];
}

export class CommandFailedError extends FailedPreconditionError {
  readonly exitCode: number;
  readonly #hasCause: boolean;
  /** The standard output, if it was collected. */
  output = "";

  constructor(title: string, { errors, exitCode = 0 }: ExecResult) {
    super(`${title} failed with status ${exitCode}${causeOf(errors)}`);
    this.exitCode = exitCode;
    this.#hasCause = errors.trim() !== "";
  }

  addOutput(output: string): void {
    this.output = output;
    if (!this.#hasCause) this.message += causeOf(output.slice(-2 * CAUSE_LENGTH_MAX));
  }
}

function causeOf(errors: string): string {
  const text = printable(errors.trim().replaceAll(/\s*\n\s*/g, "; "));
  if (text === "") return "";
  return `: ${text.length > CAUSE_LENGTH_MAX ? `…${text.slice(-CAUSE_LENGTH_MAX)}` : text}`;
}

/** The command's output. @throws CommandFailedError after the output, unless its status is 0 */
export async function* stream(
  { options, signal }: Operation,
  container: TaskContainer,
  command: HelperCommand,
): AsyncGenerator<Uint8Array, void> {
  const result: ExecResult = { errors: "" };
  const errors = (): string =>
    (command.credentials ?? []).reduce((text, one) => text.replaceAll(one, "***"), result.errors);
  try {
    yield* execInTask({ ...options, signal }, container, command, result);
  } catch (cause) {
    if (!signal.aborted || result.errors === "") throw cause;
    // A command that runs out of time has often said what it waits for.
    throw new FailedPreconditionError((cause as Error).message + causeOf(errors()), { cause });
  }
  if (result.exitCode !== 0)
    throw new CommandFailedError(command.title, { ...result, errors: errors() });
}

/** @returns the end of the command's output @throws CommandFailedError */
export async function run(
  operation: Operation,
  container: TaskContainer,
  command: HelperCommand,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const chunk of stream(operation, container, command)) {
      bytes += chunk.length;
      chunks.push(chunk);
      while (bytes > OUTPUT_BYTES_MAX) bytes -= chunks.shift()?.length ?? 0;
    }
  } catch (error) {
    if (error instanceof CommandFailedError) error.addOutput(Buffer.concat(chunks).toString());
    throw error;
  }
  return Buffer.concat(chunks).toString();
}
