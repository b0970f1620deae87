/**
 * The volumes whose content exists on this host only, as the managers get to know them. They place
 * tasks by this list, so it is complete before a new task's status is reported.
 */
import type { ReportedVolumes } from "../../../shared/docker-api/node-spec.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import {
  isLocalVolume,
  VOLUME_RESTORED_LABEL,
  VOLUME_SLOT_LABEL,
} from "../../../shared/model/local-volumes.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import type { Logger } from "../../../shared/ports/logger.js";

/** Label of the containers through which volumes are written, with the name of the volume. */
export const UNFINISHED_VOLUME_LABEL = "skep.volume.unfinished";

/** Each with its name and slot: about 100 kB in the state of the cluster. */
const VOLUMES_MAX = 1_000;
/** The engine's name for a volume without one, which is removed with its container. */
const ANONYMOUS = /^[0-9a-f]{64}$/;

/** The fields in use of `GET /volumes`. */
interface EngineVolume {
  readonly Name: string;
  readonly Driver: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
  readonly Options?: Readonly<Record<string, string>> | null;
}

export class VolumeList {
  readonly #client: EngineClient;
  readonly #onChange: () => void;
  readonly #logger: Logger;
  #reported: ReportedVolumes | undefined;

  constructor(options: {
    readonly client: EngineClient;
    readonly onChange: () => void;
    readonly logger: Logger;
  }) {
    this.#client = options.client;
    this.#onChange = options.onChange;
    this.#logger = options.logger;
  }

  /** Undefined until the engine has answered. */
  get reported(): ReportedVolumes | undefined {
    return this.#reported;
  }

  /** @throws EngineUnavailableError */
  async refresh(signal: AbortSignal): Promise<void> {
    const docker = dockerodeOf(this.#client, signal);
    const [{ Volumes }, writers] = await Promise.all([
      docker.listVolumes(),
      docker.listContainers({ all: true, filters: UNFINISHED }),
    ]);
    const unfinished = writers.map(({ Labels }) => Labels[UNFINISHED_VOLUME_LABEL] ?? "");
    // oxlint-disable-next-line typescript/no-unnecessary-condition -- engines send null for none
    const found = reportedVolumes(Volumes ?? [], new Set(unfinished));
    if (canonicalText(found) === canonicalText(this.#reported)) return;
    if (Object.keys(found.Volumes).length === VOLUMES_MAX)
      this.#logger.warn({ limit: VOLUMES_MAX }, "too many volumes: the managers only know some");
    this.#reported = found;
    this.#onChange();
  }

  /** A task was created with these volumes. @throws EngineUnavailableError */
  async include(names: readonly string[], signal: AbortSignal): Promise<void> {
    const reported = this.#reported?.Volumes ?? {};
    if (names.some((name) => !Object.hasOwn(reported, name))) await this.refresh(signal);
  }
}

const UNFINISHED = JSON.stringify({ label: [UNFINISHED_VOLUME_LABEL] });

/** The volumes of tasks come first: they matter most if there are too many. */
function reportedVolumes(
  volumes: readonly EngineVolume[],
  unfinished: ReadonlySet<string>,
): ReportedVolumes {
  const local = volumes.filter(
    ({ Driver: Name, Name: name, Options }) =>
      isLocalVolume({ Name, ...(Options && { Options }) }) &&
      !ANONYMOUS.test(name) &&
      !unfinished.has(name),
  );
  const entries = local
    .map(({ Name, Labels }) => [Name, Labels?.[VOLUME_SLOT_LABEL] ?? ""] as const)
    .sort(([a, slotA], [b, slotB]) =>
      (slotA === "") === (slotB === "") ? (a < b ? -1 : 1) : slotA === "" ? 1 : -1,
    );
  const Volumes = Object.fromEntries(entries.slice(0, VOLUMES_MAX));
  const restored = local.flatMap(({ Name, Labels }) => {
    const time = Labels?.[VOLUME_RESTORED_LABEL];
    return time !== undefined && Object.hasOwn(Volumes, Name) ? [[Name, time] as const] : [];
  });
  return { Volumes, ...(restored.length > 0 && { RestoredVolumes: Object.fromEntries(restored) }) };
}
