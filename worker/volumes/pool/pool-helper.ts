/**
 * The helper container of a pool, which runs `pool.sh` with the host's programs. It lives as long as the pool
 * is in use, because a container for each round would cost more than the round.
 */
import type { Duplex } from "node:stream";

import type { ContainerCreateOptions, MountSettings } from "dockerode";

import { logFrames } from "../../../shared/docker-api/stream-frame.js";
import type { HelperContainer } from "../../../shared/engine/helper-container.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../../shared/errors/engine-errors.js";
import { withHostPrograms } from "../host-script.js";
import { POOL_HELPER_LABEL, type VolumeEngine } from "../volume-engine.js";

export const CGROUPS = "/sys/fs/cgroup";
/** The loop devices, `/dev/loop-control` and `/dev/btrfs-control`. */
const DEVICE_RULES = ["b 7:* rwm", "c 10:237 rwm", "c 10:234 rwm"];
const ERROR_LENGTH_MAX = 2_000;

export interface PoolHelperSpec {
  /** The engine allows one container of a name, so a pool never has two helpers. */
  readonly name: string;
  readonly script: string;
  readonly directory: string;
  readonly device: string | undefined;
}

export interface PoolCommand {
  /** Completes "failed to", as in "grow the pool". */
  readonly purpose: string;
  /** None may be empty or contain white space. */
  readonly words: readonly (string | number)[];
  readonly onReady?: () => void;
}

interface RunningCommand {
  readonly command: PoolCommand;
  readonly lines: string[];
  readonly resolve: (lines: readonly string[]) => void;
  readonly reject: (error: Error) => void;
}

export class PoolHelper {
  readonly #container: HelperContainer;
  readonly #socket: Duplex;
  readonly #running = new Map<string, RunningCommand>();
  readonly #ended: Promise<void>;
  #lastId = 0;
  #errors = "";
  #hasEnded = false;

  private constructor(container: HelperContainer, socket: Duplex) {
    this.#container = container;
    this.#socket = socket;
    this.#ended = this.#read().then(
      () => this.#end(),
      (cause: unknown) => this.#end(cause),
    );
  }

  static async start(
    engine: VolumeEngine,
    spec: PoolHelperSpec,
    signal: AbortSignal,
  ): Promise<PoolHelper> {
    const container = await engine.createHelper(configOf(spec), signal);
    let socket: Duplex | undefined;
    try {
      // The signal of `attach` would end the connection later, too.
      socket = await container.attach(new AbortController().signal);
      await container.start(signal);
      return new PoolHelper(container, socket);
    } catch (error) {
      socket?.destroy();
      await container.remove();
      throw error;
    }
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /**
   * A command cannot be cancelled. Those that transfer data end with their pipe.
   * @returns the lines of its output
   * @throws FailedPreconditionError with that output; EngineUnavailableError the helper has ended
   */
  run(command: PoolCommand): Promise<readonly string[]> {
    return new Promise((resolve, reject) => {
      if (this.#hasEnded) throw this.#endedError(command);
      const id = String(++this.#lastId);
      this.#running.set(id, { command, lines: [], resolve, reject });
      this.#socket.write(`${id} ${command.words.join(" ")}\n`);
    });
  }

  /** Lets the container end by itself, which it does only after a freeze. */
  disconnect(): Promise<void> {
    this.#socket.destroy();
    return this.#ended;
  }

  /** Kills the container. Afterwards, its mount is gone. */
  async remove(): Promise<void> {
    await this.disconnect();
    await this.#container.remove();
  }

  async #read(): Promise<void> {
    let rest = "";
    for await (const { stream, text } of logFrames(this.#socket)) {
      if (stream !== "stdout") {
        this.#errors = (this.#errors + text.toString()).slice(-ERROR_LENGTH_MAX);
        continue;
      }
      const lines = (rest + text.toString()).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) this.#onLine(line);
    }
  }

  #onLine(line: string): void {
    const [, id = "", kind, text = ""] = /^(\d+) (\w+) ?(.*)$/s.exec(line) ?? [];
    const running = this.#running.get(id);
    if (running === undefined) return;
    const { command, lines } = running;
    if (kind === "line") lines.push(text);
    if (kind === "ready") command.onReady?.();
    if (kind !== "status") return;
    this.#running.delete(id);
    if (text === "0") return running.resolve(lines);
    const cause = lines.join("; ").slice(-ERROR_LENGTH_MAX) || `status ${text}`;
    running.reject(new FailedPreconditionError(`failed to ${command.purpose}: ${cause}`));
  }

  #end(cause?: unknown): void {
    this.#hasEnded = true;
    this.#socket.destroy();
    for (const { command, reject } of this.#running.values())
      reject(this.#endedError(command, cause));
    this.#running.clear();
  }

  #endedError({ purpose }: PoolCommand, cause?: unknown): Error {
    const errors = this.#errors.trim();
    const message = `failed to ${purpose}: the pool's helper container has ended`;
    return new EngineUnavailableError(errors === "" ? message : `${message}: ${errors}`, { cause });
  }
}

function configOf({ device, directory, name, script }: PoolHelperSpec): ContainerCreateOptions {
  const bind = (Source: string, Target = Source): MountSettings => ({
    Type: "bind",
    Source,
    Target,
  });
  const disks = device === undefined ? [] : [device];
  const config = withHostPrograms(["/bin/sh", "-c", script, "pool.sh", directory, device ?? ""], {
    // The kernel adds new loop devices only to the host's /dev.
    Mounts: [bind(directory), bind("/dev"), bind(CGROUPS, "/cgroup")],
    Tmpfs: { "/helper": "" },
    CapAdd: ["SYS_ADMIN"],
    DeviceCgroupRules: device === undefined ? DEVICE_RULES : DEVICE_RULES.slice(-1),
    Devices: disks.map((path) => ({
      PathOnHost: path,
      PathInContainer: path,
      CgroupPermissions: "rw",
    })),
    // The engine's profile forbids mounts.
    SecurityOpt: ["apparmor=unconfined"],
    UsernsMode: "host",
    AutoRemove: true,
  });
  return { ...config, name, Labels: { [POOL_HELPER_LABEL]: "" } };
}
