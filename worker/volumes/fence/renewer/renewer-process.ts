/**
 * Runs the renewer as a detached process, which inherits the OOM score of `skepd`. A process that is silent, or of
 * another release, is killed before the next one starts. Its gates stay, and a lease outlasts that start.
 */
import { existsSync } from "node:fs";
import { open, readdir, rm } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";

import { abortable } from "../../../../shared/async/signals.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import {
  makePrivateFolder,
  readReplaceableJson,
  replaceFile,
} from "../../../../shared/durable-file.js";
import { UnavailableError } from "../../../../shared/errors/cluster-error.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Logger } from "../../../../shared/ports/logger.js";
import type { IdentitySource } from "../../../../shared/rpc/tls-identity.js";
import { SKEP_VERSION } from "../../../../shared/skep-version.js";
import { type Kernel, KernelRefusedError } from "../../../network/kernel/kernel.js";
import { isAlive, type ProcessIdentity, signalGroup } from "../../../processes/process-identity.js";
import { startDetached } from "../../../processes/start-detached.js";
import { REMOVE_FENCE } from "../core/fence-rules.js";
import type { RenewalPlan } from "../core/gates.js";
import type { Renewer } from "../host-fence.js";
import { type ControlAnswer, type ControlRequest, socketName } from "./control.js";

export interface RenewerProcessOptions {
  /** Holds the socket, the process's id and its log. */
  readonly folder: string;
  readonly command: readonly [string, ...string[]];
  readonly kernel: Pick<Kernel, "runOrThrow">;
  readonly identity: Pick<IdentitySource, "current">;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface KnownProcess extends ProcessIdentity {
  readonly version: string;
}

/** A hung process is noticed and replaced within the duration of a lease. */
const ANSWER_LIMIT_MS = 2 * SECOND_MS;
/** The limit for a start or an exit, and for the first answer. A busy host must not kill each new process. */
const PROCESS_LIMIT_MS = 20 * SECOND_MS;
const LATE_ANSWER_MS = 250;
const POLL_MS = 20;
const PROCESS_FILE = "process.json";
const LOG = "renewer.log";

export class RenewerProcess implements Renewer {
  readonly #options: RenewerProcessOptions;
  /** The process that has given the last answer. */
  #answering: KnownProcess | undefined;

  constructor(options: RenewerProcessOptions) {
    this.#options = options;
  }

  async apply(plan: RenewalPlan, signal: AbortSignal): Promise<readonly string[]> {
    const answer = await this.#answerTo({ plan, identity: this.#options.identity.current }, signal);
    if ("error" in answer) throw new KernelRefusedError(answer.error);
    return answer.granted;
  }

  async remove(signal: AbortSignal): Promise<void> {
    const { folder, kernel } = this.#options;
    if (!existsSync(folder)) return;
    await this.#kill(signal);
    await kernel.runOrThrow(["nft", "-f", "-"], { input: REMOVE_FENCE });
    await rm(folder, { recursive: true, force: true });
  }

  async #answerTo(request: ControlRequest, signal: AbortSignal): Promise<ControlAnswer> {
    const known = this.#answering ?? (await this.#readProcess());
    if (known?.version === SKEP_VERSION) {
      try {
        const answer = await this.#call(known, request, ANSWER_LIMIT_MS, signal);
        this.#answering = known;
        return answer;
      } catch (error) {
        signal.throwIfAborted();
        this.#options.logger.warn({ error }, "starting the renewer of leases again");
      }
    }
    await this.#kill(signal);
    return await this.#call(await this.#start(signal), request, PROCESS_LIMIT_MS, signal);
  }

  async #call(
    { pid }: ProcessIdentity,
    request: ControlRequest,
    limitMs: number,
    signal: AbortSignal,
  ): Promise<ControlAnswer> {
    const { clock, folder } = this.#options;
    // The path of a socket is limited to 107 characters, and the data directory is not.
    const directory = await open(folder);
    const socket = connect({ path: `/proc/self/fd/${directory.fd}/${socketName(pid)}` });
    const silent = new UnavailableError(`the renewer has not answered within ${limitMs} ms`);
    // Timers run before sockets are read. So after a pause of `skepd`, the second one lets the answer in.
    let timer = clock.after(limitMs, () => {
      timer = clock.after(LATE_ANSWER_MS, () => socket.destroy(silent));
    });
    try {
      socket.end(JSON.stringify(request));
      return (await abortable(json(socket), signal)) as ControlAnswer;
    } finally {
      timer.cancel();
      socket.destroy();
      await directory.close();
    }
  }

  async #start(signal: AbortSignal): Promise<ProcessIdentity> {
    const { command, folder } = this.#options;
    await makePrivateFolder(folder);
    for (const name of await readdir(folder))
      if (name.endsWith(".sock")) await rm(join(folder, name), { force: true });
    const log = join(folder, LOG);
    const failure = `the renewer of leases does not start: see ${log}`;
    const started = await startDetached(command, { cwd: folder, log });
    if (started === undefined) throw new UnavailableError(failure);
    const known: KnownProcess = { ...started, version: SKEP_VERSION };
    await replaceFile(join(folder, PROCESS_FILE), JSON.stringify(known), "soon");
    const listens = (): boolean => existsSync(join(folder, socketName(started.pid)));
    await this.#waitUntil(async () => listens() || !(await isAlive(started)), failure, signal);
    if (!listens()) throw new UnavailableError(failure);
    return started;
  }

  /** The group has the process's `nft` too, whose queued changes must not follow those of the next process. */
  async #kill(signal: AbortSignal): Promise<void> {
    this.#answering = undefined;
    const known = await this.#readProcess();
    if (known === undefined) return;
    await signalGroup(known, "SIGKILL");
    const failure = `the former renewer of leases, process ${known.pid}, does not end`;
    await this.#waitUntil(async () => !(await isAlive(known)), failure, signal);
  }

  async #waitUntil(
    isDone: () => Promise<boolean>,
    failure: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#options;
    const deadlineMs = clock.nowMs() + PROCESS_LIMIT_MS;
    while (!(await isDone())) {
      if (clock.nowMs() > deadlineMs) throw new UnavailableError(failure);
      await clock.sleep(POLL_MS, signal);
    }
  }

  #readProcess(): Promise<KnownProcess | undefined> {
    const { folder, logger } = this.#options;
    return readReplaceableJson(join(folder, PROCESS_FILE), logger);
  }
}
