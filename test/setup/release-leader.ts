/** Carries out the deployments that an `ApiFixture` accepts. */
import type { ApiHost } from "../../manager/api/api-host.js";
import { releaseLoops } from "../../manager/deployments/release-loops.js";
import type { LeaderLoop } from "../../manager/loops/leader-loops.js";
import type { StoreAccess } from "../../manager/store/store-access.js";
import type { Clock } from "../../shared/ports/clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { testLogger } from "./bug-watch.js";

export class ReleaseLeader {
  readonly #loops: () => LeaderLoop[];
  #term = new AbortController();
  #ended: Promise<unknown> | undefined;

  constructor(host: ApiHost, store: StoreAccess, clock: Clock) {
    const options = { store, clock, random: seededRandom("releases"), logger: testLogger };
    this.#loops = () => releaseLoops({ ...options, manager: host.manager() });
  }

  /** The loops of a new term know only what is stored. */
  async restart(): Promise<void> {
    await this.stop();
    this.#term = new AbortController();
    this.#ended = Promise.all(this.#loops().map((loop) => loop.run(this.#term)));
  }

  async stop(): Promise<void> {
    this.#term.abort();
    await this.#ended;
  }
}
