/**
 * Bounds the logs of tasks: Docker's default log driver keeps every line for ever, until the disk is
 * full. The options of a service or of the engine's configuration win.
 */
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import type { ContainerConfig } from "./container-config.js";

/** 100 MB per task, as much as Docker's driver `local` keeps. */
const LIMITS = { Type: "json-file", Config: { "max-size": "20m", "max-file": "5" } } as const;

interface LogConfig {
  readonly Type: string;
  readonly Config?: Readonly<Record<string, string>> | null;
}

export class LogLimits {
  readonly #client: EngineClient;
  /** Whether the engine's own defaults bound a log, by the driver that a service names. */
  readonly #defaults = new Map<string, "bounded" | "unbounded">();

  constructor(client: EngineClient) {
    this.#client = client;
  }

  /** The engine may have another configuration now. */
  engineRestarted(): void {
    this.#defaults.clear();
  }

  withLimits(config: ContainerConfig): ContainerConfig {
    if (hasLogConfig(config) || this.#defaults.get(driverOf(config)) !== "unbounded") return config;
    const limited = { ...LIMITS, Config: { ...LIMITS.Config, ...logConfigOf(config)?.Config } };
    return { ...config, HostConfig: { ...(config["HostConfig"] as object), LogConfig: limited } };
  }

  /**
   * Only a container shows the engine's defaults, and a log cannot be bounded later.
   * @param config as sent to the engine
   * @returns whether this new container must be created again, with limits
   */
  async lacksLimits(
    containerId: string,
    config: ContainerConfig,
    signal: AbortSignal,
  ): Promise<boolean> {
    if (hasLogConfig(config)) return false;
    const known = this.#defaults.get(driverOf(config));
    if (known !== undefined) return known === "unbounded";
    const { HostConfig } = await dockerodeOf(this.#client, signal)
      .getContainer(containerId)
      .inspect();
    const { Type, Config } = logConfigOf({ HostConfig }) ?? {};
    const isUnbounded = Type === LIMITS.Type && Config?.["max-size"] === undefined;
    this.#defaults.set(driverOf(config), isUnbounded ? "unbounded" : "bounded");
    return isUnbounded;
  }
}

/** Whether the service has chosen another driver or a size. */
function hasLogConfig(config: ContainerConfig): boolean {
  const { Type = "", Config } = logConfigOf(config) ?? {};
  return (Type !== "" && Type !== LIMITS.Type) || Config?.["max-size"] !== undefined;
}

function driverOf(config: ContainerConfig): string {
  return logConfigOf(config)?.Type ?? "";
}

function logConfigOf({ HostConfig }: ContainerConfig): LogConfig | undefined {
  return (HostConfig as { readonly LogConfig?: LogConfig } | undefined)?.LogConfig;
}
