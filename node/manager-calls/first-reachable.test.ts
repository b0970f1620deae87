import { expect, test } from "vitest";

import {
  ClusterError,
  NoLeaderError,
  PermissionDeniedError,
  UnavailableError,
  UnimplementedError,
} from "../../shared/errors/cluster-error.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { firstReachable } from "./first-reachable.js";

type Answers = Readonly<Record<string, string | Error>>;

async function callAll(answers: Answers): Promise<{ answer: unknown; order: readonly string[] }> {
  const order: string[] = [];
  const answer = await firstReachable(Object.keys(answers), silentLogger, (address) => {
    order.push(address);
    const outcome = answers[address];
    return outcome instanceof Error ? Promise.reject(outcome) : Promise.resolve(outcome);
  }).catch((error: unknown) => error);
  return { answer, order };
}

const unavailable = new UnavailableError("connection refused");
const follower = new NoLeaderError("ask another");
const both = new UnavailableError("ask another; connection refused");
const refusal = new PermissionDeniedError("no");
const unserved = new UnimplementedError("no such method");
const bug = new TypeError("ours");

test.each<[string, Answers, unknown, readonly string[]]>([
  ["the first response is returned", { a: "yes", b: "no" }, "yes", ["a"]],
  [
    "unavailable managers are skipped",
    { a: unavailable, b: follower, c: "yes" },
    "yes",
    ["a", "b", "c"],
  ],
  ["a refusal is final", { a: unavailable, b: refusal, c: "yes" }, refusal, ["a", "b"]],
  ["the only manager is unavailable", { a: unavailable }, unavailable, ["a"]],
  [
    "all unavailable: the error lists every message",
    { a: follower, b: unavailable },
    both,
    ["a", "b"],
  ],
  [
    "a manager that does not serve the call is skipped",
    { a: unserved, b: unavailable, c: "yes" },
    "yes",
    ["a", "b", "c"],
  ],
  ["no manager serves the call", { a: unserved, b: unserved }, unserved, ["a", "b"]],
  ["an unexpected error is rethrown", { a: bug, b: "yes" }, bug, ["a"]],
])("%s", async (_, answers, answer, order) => {
  expect(await callAll(answers)).toEqual({ answer, order });
});

test("without any address the error says so", async () => {
  const { answer } = await callAll({});
  expect(answer).toBeInstanceOf(ClusterError);
  expect((answer as ClusterError).message).toBe("no manager address is known");
});
