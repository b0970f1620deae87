import { expect, test } from "vitest";

import { messageDescriptor } from "./protos.js";
import { formatOfField, STATE_FORMAT } from "./state-format.js";

const MESSAGES = ["Task", "TaskStatus", "Node", "Service", "Revision", "Cluster", "Change"];

test("no field is newer than the newest format", () => {
  for (const name of MESSAGES.map((one) => `skep.state.v1.${one}`))
    for (const field of messageDescriptor(name).field)
      expect(formatOfField(name, field), `${name}.${field.name}`).toBeLessThanOrEqual(STATE_FORMAT);
});

test("a field after those of release 0.1.0 needs a later format; other packages have none", () => {
  expect(formatOfField("skep.state.v1.Task", { number: 15 })).toBe(1);
  expect(formatOfField("skep.state.v1.Task", { number: 16 })).toBeGreaterThan(1);
  expect(formatOfField("skep.dispatcher.v1.Hello", { number: 99 })).toBe(1);
});
