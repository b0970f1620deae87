import { expect, test } from "vitest";

import { describeFailure } from "./describe-failure.js";

test("a cause is not repeated for a replica that is not overdue yet", () => {
  const verdict = "web: a task is not ready after 30s: GET / answers 500. Set a deadline";
  const error = "not ready: GET / answers 500";
  const task = { service: "web", error, cause: `shop_web.1 is ${error}`, output: ["| KeyError"] };
  expect(describeFailure(verdict, [task])).toEqual({ message: verdict, lastLines: ["| KeyError"] });
});

test("each of several services gets its own cause and lines", () => {
  const taskOf = (service: string) => ({
    service,
    error: "exit",
    cause: `${service}.1 failed`,
    output: [`| ${service}`],
  });
  expect(describeFailure("a: paused: exit\nb: paused: exit", [taskOf("b"), taskOf("a")])).toEqual({
    message: "a: paused: a.1 failed\nb: paused: b.1 failed",
    lastLines: ["The last lines of b:", "| b", "The last lines of a:", "| a"],
  });
});
