/** Runs the commands of a policy in the copy of a service, once its server accepts them. */
import { backOffMs } from "../../../../shared/core/back-off.js";
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { newId } from "../../../../shared/model/ids.js";
import { READY } from "../../../../shared/model/settings/table/ready.js";
import {
  CommandFailedError,
  type ContainerCommand,
  runCommand,
  streamCommand,
} from "../../../dispatcher/node-access/tunnels/container-commands.js";
import { callEngine } from "../../../dispatcher/node-access/tunnels/task-exec.js";
import type { TaskContainer } from "../../../orchestration/own-services/core/helper-state.js";
import {
  afterPortOpens,
  countingUnreadInput,
  type PortExpected,
  portExpected,
} from "./core/server-start.js";
import type { JobContext } from "./job-context.js";

/** This is enough to initialize an empty volume on a slow disk. A server that never opens its port costs this time. */
const PORT_LIMIT_MS = 5 * MINUTE_MS;
/** A load that the server refuses is repeated for this time, also if it can never work. */
const REFUSALS_LIMIT_MS = MINUTE_MS;
/** The pauses grow, because each try begins to read the dump from the repository. */
const RETRY = { firstMs: SECOND_MS, limitMs: 10 * SECOND_MS };
/** More output is kept than an error quotes. */
const OUTPUT_LENGTH_MAX = 8_192;
/** With these exit statuses, the shell could not start or find the program. Another try would not help. */
const FINAL_STATUSES = [126, 127];

interface InspectedContainer {
  readonly Config?: { readonly ExposedPorts?: Readonly<Record<string, object>> | null };
  readonly State?: { readonly Health?: object | null };
}

export class StartingCopy {
  readonly #context: JobContext;
  readonly #container: TaskContainer;
  readonly #expected: PortExpected;
  readonly #portDeadlineMs: number;

  private constructor(context: JobContext, container: TaskContainer, expected: PortExpected) {
    this.#context = context;
    this.#container = container;
    this.#expected = expected;
    this.#portDeadlineMs = context.clock.nowMs() + PORT_LIMIT_MS;
  }

  /** Only the engine knows the ports and the health check of an image. */
  static async of(
    context: JobContext,
    container: TaskContainer,
    template: TaskSpec,
  ): Promise<StartingCopy> {
    const path = `/containers/${container.containerId}/json`;
    const { Config, State } = await callEngine<InspectedContainer>(context, container.nodeId, path);
    const hasReadyCommand = READY.read(template.ContainerSpec?.Labels).cmd !== undefined;
    const expected = portExpected({
      exposedPorts: Object.keys(Config?.ExposedPorts ?? {}),
      isChecked: Boolean(State?.Health) || hasReadyCommand,
    });
    return new StartingCopy(context, container, expected);
  }

  /** @throws CommandFailedError */
  async check(check: ContainerCommand): Promise<void> {
    await runCommand(this.#context, this.#container, {
      ...check,
      command: this.#afterPort(check.command),
    });
  }

  /**
   * A load is repeated only if it has read no byte of the dump, so that no try meets half-loaded data.
   * @throws CommandFailedError
   */
  async load(load: ContainerCommand, dump: () => AsyncIterable<Uint8Array>): Promise<void> {
    const { clock, onStep, signal } = this.#context;
    let lastTryMs = Infinity;
    for (let tries = 1; ; tries++) {
      const isLast = clock.nowMs() >= lastTryMs;
      const refusal = await this.#tryLoad(load, dump());
      if (refusal === undefined) return;
      if (isLast) {
        refusal.message +=
          "; it was tried for a minute: if the server needs longer to start, give the service a health check";
        throw refusal;
      }
      if (tries === 1) {
        lastTryMs = clock.nowMs() + REFUSALS_LIMIT_MS;
        onStep("loading the dump, once the copy accepts it");
      }
      await clock.sleep(backOffMs(RETRY, tries), signal);
    }
  }

  /**
   * @returns the failure of a load that has not read its input; undefined after a success
   * @throws CommandFailedError any other failure
   */
  async #tryLoad(
    load: ContainerCommand,
    dump: AsyncIterable<Uint8Array>,
  ): Promise<CommandFailedError | undefined> {
    const mark = newId(this.#context.random);
    const markLine = `\n${mark}\n`;
    let output = "";
    let sentBytes = 0;
    async function* untilFailure(): AsyncIterable<Uint8Array> {
      for await (const chunk of dump) {
        if (output.endsWith(markLine)) return;
        sentBytes += chunk.length;
        yield chunk;
      }
    }
    const command = countingUnreadInput(this.#afterPort(load.command), mark);
    const request = { ...load, command, input: untilFailure() };
    try {
      for await (const chunk of streamCommand(this.#context, this.#container, request))
        output = (output + Buffer.from(chunk).toString()).slice(-OUTPUT_LENGTH_MAX);
      return undefined;
    } catch (error) {
      if (!(error instanceof CommandFailedError)) throw error;
      const [printed = "", unreadBytes = ""] = output.split(markLine);
      error.addOutput(printed, load);
      const isUnread = Number.parseInt(unreadBytes) === sentBytes;
      if (isUnread && !FINAL_STATUSES.includes(error.exitCode)) return error;
      throw error;
    }
  }

  #afterPort(command: readonly string[]): readonly string[] {
    const leftMs = Math.max(0, this.#portDeadlineMs - this.#context.clock.nowMs());
    return afterPortOpens(command, this.#expected, Math.ceil(leftMs / SECOND_MS));
  }
}
