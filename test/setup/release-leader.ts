/** Carries out the deployments that an `ApiFixture` accepts. */
import type { ApiHost } from "../../manager/api/api-host.js";
import { releaseLoops } from "../../manager/features/stacks/deployments/release-loops.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import type { StoreAccess } from "../../manager/store/store-access.js";
import { FEATURES } from "../../node/features.js";
import type { Clock } from "../../shared/ports/clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { testLogger } from "./bug-watch.js";

export class ReleaseLeader {
  readonly #lead: (term: AbortSignal) => Promise<void>;
  #term = new AbortController();
  #ended: Promise<unknown> | undefined;

  constructor(host: ApiHost, store: StoreAccess, clock: Clock) {
    const options = { store, clock, random: seededRandom("releases"), logger: testLogger };
    this.#lead = (term) =>
      runLoops(
        releaseLoops({ ...options, features: FEATURES, manager: host.manager() }),
        options,
        term,
      );
  }

  /** The loops of a new term know only what is stored. */
  async restart(): Promise<void> {
    await this.stop();
    this.#term = new AbortController();
    this.#ended = this.#lead(this.#term.signal);
  }

  async stop(): Promise<void> {
    this.#term.abort();
    await this.#ended;
  }
}
