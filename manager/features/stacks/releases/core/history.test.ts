// Compares random histories with a model that has only a pile of the versions that have worked.
import { expect, test } from "vitest";

import type { Release } from "../../../../../shared/docker-api/release.js";
import { seededRandom } from "../../../../../shared/ports/random.js";
import { chooseTarget, type History, undoTarget } from "./history.js";

/** A stack of a server and a migration, which rollbacks do not change. */
class Stack {
  history: History = [];
  web = "";
  #job = { Digest: "", RunsOnce: true };

  deploy(web: string, job: string, Outcome: Release["Outcome"]): void {
    this.web = web;
    // With `restart: on-failure`, a migration that fails looks like a server.
    this.#job = { Digest: job, RunsOnce: Outcome === "succeeded" };
    this.#store({ Outcome });
  }

  choose(): Release {
    const { digest } = this.history.at(-1)!;
    return chooseTarget(this.history, { stack: "shop", digest, to: undefined });
  }

  rollBack(target: Release): void {
    this.web = target.Services[0]!.Digest;
    this.#store({ Outcome: "succeeded", RollbackOf: target.Number });
  }

  #store(ending: Pick<Release, "Outcome" | "RollbackOf">): void {
    const Services = [
      { Name: "web", Revision: 1, Image: "", Digest: this.web },
      { Name: "job", Revision: 1, Image: "", ...this.#job },
    ];
    const Number = this.history.length + 1;
    const release = { Stack: "shop", Number, StartedAt: "", Services, Files: [], ...ending };
    const digest = `${this.web} ${this.#job.Digest}`;
    const formerDigest = this.history.at(-1)?.digest ?? "";
    this.history = [...this.history, { release, digest, formerDigest }];
  }
}

test("each rollback returns to the version before, until none is left", () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = seededRandom(seed);
    const stack = new Stack();
    const versions = ["v0"];
    stack.deploy("v0", "first", "succeeded");
    for (let step = 0; step < 30; step++) {
      const [action, web] = [random.below(3), `v${random.below(4)}`];
      if (action === 0) {
        stack.deploy(web, `job${random.below(3)}`, "succeeded");
        if (web !== versions.at(-1)) versions.push(web);
      } else if (action === 1) {
        stack.deploy(web, `broken${step}`, "failed");
        stack.rollBack(random.below(2) === 0 ? stack.choose() : undoTarget(stack.history)!);
      } else if (versions.length > 1) {
        stack.rollBack(stack.choose());
        versions.pop();
      } else expect(() => stack.choose(), `seed ${seed}`).toThrow("no earlier release");
      expect(stack.web, `seed ${seed}, step ${step}`).toBe(versions.at(-1));
    }
  }
});
