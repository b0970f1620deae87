import { expect, test } from "vitest";

import { DESIRED_STATES, OBSERVED_STATES } from "../model/task-state.js";
import { intern } from "./intern.js";
import { objectCodec } from "./object-codec.js";
import { enumNumbers, untypedMessage } from "./protos.js";
import { taskStatusConverter } from "./task-codec.js";

const templateCodec = objectCodec("skep.dispatcher.v1.TaskTemplate");
const template = {
  serviceId: "s",
  revision: 0,
  serviceName: "",
  serviceLabels: { tier: "front" },
  template: { ContainerSpec: { Image: "web" }, Unknown: [1] },
};

test("an object reads as it was written, JSON and empty values included", () => {
  expect(templateCodec.decode(templateCodec.encode(template))).toStrictEqual(template);
  const more = { ...template, hostPorts: [{ TargetPort: 80 }] };
  expect(templateCodec.decode(templateCodec.encode(more))).toStrictEqual(more);
});

test.each([
  ["skep.state.v1.ObservedState", OBSERVED_STATES],
  ["skep.state.v1.DesiredState", DESIRED_STATES],
])("%s has the names and the order of the model", (name, ordered) => {
  const declared = Object.entries(enumNumbers(name)).sort(([, a], [, b]) => a - b);
  const names = declared.map(([key]) => key.slice(key.indexOf("_") + 1).toLowerCase());
  expect(names).toEqual(ordered);
});

test("a state that a later release puts between two others reads as the one before it", () => {
  const type = untypedMessage("skep.state.v1.TaskStatus");
  const stateOf = (state: number): unknown =>
    taskStatusConverter.fromMessage(type.decode(type.encode({ state })) as never).state;
  expect([0, 1, 64, 513, 9999].map(stateOf)).toEqual([
    "new",
    "new",
    "pending",
    "running",
    "orphaned",
  ]);
});

test.each([-1, 1.5, NaN, Infinity, 2 ** 53])("refuses %d as a counter", (revision) => {
  expect(() => templateCodec.encode({ ...template, revision })).toThrow("cannot be in field 2");
});

test("equal texts become one, long ones and very many are left alone", () => {
  const text = (n: number): string => ["text", n].join(" ");
  expect(intern(text(1))).toBe("text 1");
  for (let n = 0; n < 30_000; n++) expect(intern(text(n))).toBe(text(n));
  expect(intern("x".repeat(200))).toHaveLength(200);
});
