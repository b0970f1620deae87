import { expect, test } from "vitest";

import { sampleService } from "../../../../../test/store/samples.js";
import { updateSettings } from "./update-settings.js";

test("a failed rollback is paused, also if the spec asks for another rollback", () => {
  const frame = {
    UpdateConfig: { FailureAction: "rollback" as const },
    RollbackConfig: { FailureAction: "rollback" as const },
  };
  const progress = { message: "", startedAtMs: 0 };
  const updating = sampleService("s", { frame, update: { ...progress, state: "updating" } });
  const back = sampleService("s", { frame, update: { ...progress, state: "rollback_started" } });
  expect(updateSettings(updating).failureAction).toBe("rollback");
  expect(updateSettings(back).failureAction).toBe("pause");
});
