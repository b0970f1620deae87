/** Mutants of what keeps visitors from a broken version, and from a missing asset. */
import type { Mutant } from "./mutant.js";

export const VERSION_MUTANTS: readonly Mutant[] = [
  {
    name: "a version that rejects its host name gets visitors",
    file: "shared/model/route-answers.ts",
    find: "return REJECTED_REQUEST.includes(status);",
    replace: "return false;",
    caughtBy: "test/sim/cluster/broken-versions.test.ts",
  },
  {
    name: "a version that answers 500 gets visitors",
    file: "worker/agent/core/route-requests.ts",
    find: "status < 500",
    replace: "status < 600",
    caughtBy: "test/sim/cluster/broken-versions.test.ts",
  },
  {
    name: "a broken version serves after its restart",
    file: "manager/orchestration/orchestrator/core/expected-answers.ts",
    find: "return unmetAnswers(predecessor);",
    replace: "return undefined;",
    caughtBy: "test/sim/cluster/broken-versions.test.ts",
  },
  {
    name: "a restarted task waits for its database",
    file: "manager/orchestration/orchestrator/core/expected-answers.ts",
    find: "task.ranAtMs === undefined ?",
    replace: "true ?",
    caughtBy: "test/sim/cluster/broken-versions.test.ts",
  },
  {
    name: "a rollback waits for the database",
    file: "manager/orchestration/orchestrator/core/expected-answers.ts",
    find: " || revision.rollbackOf !== undefined",
    replace: "",
    caughtBy: "test/sim/cluster/broken-versions.test.ts",
  },
  {
    name: "the first update after an upgrade is not compared",
    file: "manager/dispatcher/dispatcher-term.ts",
    find: "this.#resendRoutedTasks();",
    replace: "void 0;",
    caughtBy: "test/sim/cluster/broken-versions.test.ts",
  },
  {
    name: "a probe lacks the scheme that the router forwards",
    file: "worker/engine/port-probe.ts",
    find: '"x-forwarded-proto": forwarding.scheme,',
    replace: "",
    caughtBy: "test/routes/versions.test.ts",
  },
  {
    name: "an asset of the other version gets a 404",
    file: "worker/routes/core/caddy-handlers.ts",
    find: ", onNotFound(tryOtherVersion(upstreams))",
    replace: "",
    caughtBy: "test/routes/versions.test.ts",
  },
];
