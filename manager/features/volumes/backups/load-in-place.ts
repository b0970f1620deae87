/** Runs a load in a task of the real service, whose container cannot be removed to end it. */
import { childController, onAbort, whenAborted } from "../../../../shared/async/signals.js";
import type { DiskPlace } from "../../../../shared/model/disk-room.js";
import {
  AwaitedLine,
  CommandFailedError,
  type ContainerCommand,
  runCommand,
} from "../../../dispatcher/node-access/tunnels/container-commands.js";
import type { TaskContainer } from "../../../orchestration/own-services/core/helper-state.js";
import { stoppedForRoom } from "./core/no-room-error.js";
import { endingProcess, printingProcessId } from "./core/shell-command.js";
import { UNCHANGED_STATUS, UnchangedError } from "./core/unchanged-error.js";
import type { JobContext } from "./job-context.js";

export interface Load extends Omit<ContainerCommand, "input"> {
  readonly input: AsyncIterable<Uint8Array>;
  /** The disks that the load fills, also through replication. */
  readonly disks: readonly DiskPlace[];
  /** Ends the load, whose exit status still counts. */
  readonly cancelled: AbortSignal;
}

/**
 * A second command watches the load, and kills it when the watcher's own input ends. That also happens if the
 * leader is lost. Ending the load's input would not be enough: a load may commit the part that it has received,
 * or go on to build indexes.
 * @throws UnchangedError the load's exit status says that it has changed nothing
 * @throws NoRoomError a disk has reached its reserve
 * @throws any error of the input or of the load
 */
export async function loadInPlace(
  context: JobContext,
  container: TaskContainer,
  { cancelled, disks, input, ...load }: Load,
): Promise<void> {
  using stopping = childController(context.signal);
  const stop = (cause: unknown): void => stopping.abort(cause);
  onAbort(cancelled, () => stop(cancelled.reason));
  for (const disk of disks)
    context.rooms
      .untilShort(disk, stopping.signal)
      .then((shortage) => stop(stoppedForRoom("the load", shortage)), stop);

  const processId = new AwaitedLine(/^\d+\n/);
  const watching = new AwaitedLine(/^watching\n/);
  const watcherEnded = processId.found
    .then((id) =>
      runCommand(context, container, {
        title: "watching the load",
        command: endingProcess(id),
        input: emptyUntil(stopping.signal),
        awaitedLine: watching,
      }),
    )
    .catch(stop);
  async function* watchedInput(): AsyncIterable<Uint8Array> {
    try {
      await Promise.race([watching.found, watcherEnded]);
      for await (const chunk of input) {
        stopping.signal.throwIfAborted();
        yield chunk;
      }
    } catch (error) {
      // A thrown error would close the connection, on which the load's exit status is still to come.
      stop(error);
      await watcherEnded;
    }
  }
  const command = printingProcessId(load.command);
  try {
    await runCommand(context, container, {
      ...load,
      command,
      input: watchedInput(),
      awaitedLine: processId,
    });
    // A load of several commands can succeed although one of them was ended.
    stopping.signal.throwIfAborted();
  } catch (error) {
    const isStopped = stopping.signal.aborted && !context.signal.aborted;
    const cause = (isStopped ? stopping.signal.reason : error) as Error;
    const isUnchanged = error instanceof CommandFailedError && error.exitCode === UNCHANGED_STATUS;
    throw isUnchanged ? new UnchangedError(cause) : cause;
  } finally {
    stopping.abort();
  }
}

// oxlint-disable-next-line require-yield -- only the end of this input has a meaning
async function* emptyUntil(signal: AbortSignal): AsyncIterable<Uint8Array> {
  await whenAborted(signal);
}
