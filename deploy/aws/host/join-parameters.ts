/**
 * Where hosts find their cluster (`join-from: exec:skep-aws join`), below a path in Parameter Store:
 *
 * ```
 *   worker, manager     join documents, written by the leader
 *   founder-1, …        who creates the cluster: INSTANCE ID
 * ```
 *
 * A founder that was terminated before it published the cluster is followed by the next one. Its
 * parameter stays, so that two hosts cannot take over at the same time.
 */
import type { Fleet } from "./core/situation.js";
import type { Parameter, ParameterStore } from "./parameter-store.js";

/** After this time, a new instance is certainly listed in its group. */
const LISTED_AFTER_MS = 2 * 60_000;

export interface Claimant {
  readonly instanceId: string;
  /** The name that `skepd` gives this host in its claim. */
  readonly id: string;
}

export interface JoinParametersOptions {
  readonly parameters: ParameterStore;
  readonly path: string;
  readonly listFleet: () => Promise<Fleet>;
  readonly wallMs: () => number;
}

export class JoinParameters {
  readonly #options: JoinParametersOptions;

  constructor(options: JoinParametersOptions) {
    this.#options = options;
  }

  async read(role: string): Promise<string | undefined> {
    return (await this.#options.parameters.read(this.#name(role)))?.value;
  }

  async write(role: string, document: string): Promise<void> {
    await this.#options.parameters.write(this.#name(role), document);
  }

  /** @returns the id of the host that creates the cluster */
  async claim(claimant: Claimant): Promise<string> {
    for (let number = 1; ; number++) {
      const founder = await this.#founder(number, claimant);
      const [instanceId = "", id = ""] = founder.value.split(" ");
      if (id === claimant.id || !(await this.#isTerminated(instanceId, founder, claimant)))
        return id;
      // It may have published the cluster after the caller looked, so that others have joined.
      if ((await this.read("manager")) !== undefined) return id;
    }
  }

  async #founder(number: number, { id, instanceId }: Claimant): Promise<Parameter> {
    const { parameters, wallMs } = this.#options;
    const name = this.#name(`founder-${number}`);
    const value = `${instanceId} ${id}`;
    const before = await parameters.read(name);
    if (before !== undefined) return before;
    const outcome = await parameters.createUnlessExists(name, value);
    if (outcome === "created") return { value, changedAtMs: wallMs() };
    return (await parameters.read(name)) ?? { value: "", changedAtMs: wallMs() };
  }

  /** A terminated instance loses its disk, so it cannot return and create a second cluster. */
  async #isTerminated(
    instanceId: string,
    { changedAtMs }: Parameter,
    claimant: Claimant,
  ): Promise<boolean> {
    const { listFleet, wallMs } = this.#options;
    if (wallMs() - changedAtMs < LISTED_AFTER_MS) return false;
    const { instances } = await listFleet();
    const listed = new Set(instances.map(({ id }) => id));
    // If the list lacks the claimant's own instance, it is not the list of the right groups, and
    // proves nothing.
    return listed.has(claimant.instanceId) && !listed.has(instanceId);
  }

  #name(parameter: string): string {
    return `${this.#options.path}/${parameter}`;
  }
}
