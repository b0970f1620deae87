import { expect, test } from "vitest";

import type { ContainerSpec } from "../../shared/docker-api/container-spec.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { sampleTask } from "../../test/samples/objects.js";
import type { Assignment } from "./core/apply-assignments.js";
import { stopOptionsOf } from "./stop-options.js";

const SECOND_NS = 1e9;

function assignmentOf(ContainerSpec: ContainerSpec): Assignment {
  const serviceId = "web" as ServiceId;
  const service = { serviceId, revision: 1, serviceName: "web", serviceLabels: {} };
  return { task: sampleTask(), template: { ...service, template: { ContainerSpec } } };
}

test.each<[string, Assignment | undefined, number | undefined, number]>([
  ["that of its spec", assignmentOf({ StopGracePeriod: 3 * SECOND_NS }), undefined, 3_000],
  ["zero if its spec says so", assignmentOf({ StopGracePeriod: 0 }), undefined, 0],
  ["Docker's default", assignmentOf({}), undefined, 10_000],
  ["Docker's default for an unknown task", undefined, undefined, 10_000],
  [
    "shortened if the task was replaced",
    assignmentOf({ StopGracePeriod: 10 * SECOND_NS }),
    7_000,
    7_000,
  ],
  ["shortened for an unknown task", undefined, 7_000, 7_000],
  [
    "not extended if the task was replaced",
    assignmentOf({ StopGracePeriod: 3 * SECOND_NS }),
    7_000,
    3_000,
  ],
  [
    "that of its spec if longer than the default",
    assignmentOf({ StopGracePeriod: 60e9 }),
    7_000,
    60_000,
  ],
])("the grace period of a stopped task is %s", (_what, assignment, withinMs, graceMs) => {
  expect(stopOptionsOf(assignment, withinMs)).toEqual({ graceMs });
});

test("the stop signal is that of the spec", () => {
  expect(stopOptionsOf(assignmentOf({ StopSignal: "SIGINT" }))).toMatchObject({
    stopSignal: "SIGINT",
  });
});
