/** Runs the probes of one container. */
import { readFile } from "node:fs/promises";

import { childController } from "../../../shared/async/signals.js";
import { logFrames } from "../../../shared/docker-api/stream-frame.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import { type EngineClient, EngineResponseError } from "../../../shared/engine/engine-client.js";
import type { CommandProbe } from "../../../shared/model/readiness.js";
import type { Clock } from "../../../shared/ports/clock.js";
import {
  commandEnded,
  commandNotStarted,
  commandTimedOut,
  OUTPUT_LENGTH_KEPT,
  type ProbeFailure,
} from "../core/probe-failure.js";
import type { ProbedTask, Prober } from "../engine.js";
import { HOST_ADDRESS, probePort } from "../port-probe.js";
import { addressOf } from "./container-state.js";

/** The engine may end the output a moment before it knows the exit status. */
const EXIT_POLL_MS = 50;

export function containerProber(client: EngineClient, clock: Clock, task: ProbedTask): Prober {
  const commands = new ContainerCommands(client, clock, task);
  let { address } = task;
  return async (probe, timeoutMs, signal) => {
    if (probe.kind === "command") return await commands.run(probe, timeoutMs, signal);
    address ??= addressOf(
      await dockerodeOf(client, signal).getContainer(task.containerId).inspect(),
    );
    if (address === undefined) return { reason: "no-answer", detail: "it has no network" };
    const pid = address === HOST_ADDRESS ? undefined : task.pid;
    return await probePort(probe, { address, pid, clock, timeoutMs }, signal);
  };
}

interface InspectedExec {
  readonly Running: boolean;
  readonly ExitCode: number | null;
  readonly Pid: number;
}

class ContainerCommands {
  readonly #client: EngineClient;
  readonly #clock: Clock;
  readonly #task: ProbedTask;
  /** A command that has timed out. No other is started while it runs, so that they do not pile up. */
  #lateId: string | undefined;

  constructor(client: EngineClient, clock: Clock, task: ProbedTask) {
    this.#client = client;
    this.#clock = clock;
    this.#task = task;
  }

  async run(
    probe: CommandProbe,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<ProbeFailure | undefined> {
    try {
      if (this.#lateId !== undefined && (await this.#kill(this.#lateId, signal)) === "ran")
        return commandTimedOut(probe, timeoutMs);
      this.#lateId = undefined;
      const path = `/containers/${this.#task.containerId}/exec`;
      const body = { Cmd: probe.command, AttachStdout: true, AttachStderr: true };
      const { Id } = await this.#client.request<{ Id: string }>(
        { method: "POST", path, body },
        signal,
      );
      return await this.#runExec(Id, probe, timeoutMs, signal);
    } catch (error) {
      if (!(error instanceof EngineResponseError)) throw error;
      this.#lateId = undefined;
      return commandNotStarted(probe, this.#task.mask(error.message));
    }
  }

  async #runExec(
    id: string,
    probe: CommandProbe,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<ProbeFailure | undefined> {
    using limit = childController(signal);
    const start = { method: "POST", path: `/exec/${id}/start`, body: {} };
    const stream = await this.#client.bytes(start, limit.signal);
    const timer = this.#clock.after(timeoutMs, () => limit.abort());
    try {
      let output = "";
      for await (const { text } of logFrames(stream))
        output = (output + text.toString()).slice(-OUTPUT_LENGTH_KEPT);
      probe.onOutput?.(output);
      for (;;) {
        const { ExitCode, Running } = await this.#inspect(id, signal);
        if (!Running && ExitCode !== null)
          return commandEnded(probe, ExitCode, output, this.#task.mask);
        await this.#clock.sleep(EXIT_POLL_MS, limit.signal);
      }
    } catch (error) {
      if (signal.aborted || !limit.signal.aborted) throw error;
      this.#lateId = id;
      await this.#kill(id, signal);
      return commandTimedOut(probe, timeoutMs);
    } finally {
      timer.cancel();
    }
  }

  /**
   * Kills a command, for which the engine has no call. The runtime makes each command the leader of
   * a process group.
   */
  async #kill(id: string, signal: AbortSignal): Promise<"ran" | "ended"> {
    const { Pid, Running } = await this.#inspect(id, signal);
    if (!Running) return "ended";
    try {
      // If the engine is in a virtual machine, the pid belongs to another process on this host.
      const groups = await readFile(`/proc/${Pid}/cgroup`, "utf8");
      if (Pid > 1 && groups.includes(this.#task.containerId)) process.kill(-Pid, "SIGKILL");
    } catch {
      // The process has just ended, or only root can end it.
    }
    return "ran";
  }

  #inspect(id: string, signal: AbortSignal): Promise<InspectedExec> {
    return this.#client.request({ method: "GET", path: `/exec/${id}/json` }, signal);
  }
}
