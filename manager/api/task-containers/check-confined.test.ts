import { expect, test } from "vitest";

import { sampleTask } from "../../../test/store/samples.js";
import type { StoreView } from "../../store/core/view.js";
import { checkConfined, unprivilegedExec } from "./check-confined.js";

test.each(['{"Privileged":true}', '{"PRIVILEGED":1,"Cmd":["sh"]}', '{"privileged":"x"}'])(
  "%s needs an administrator",
  (text) => {
    expect(() => unprivilegedExec(text)).toThrow("exec --privileged needs the role admin");
  },
);

test("other commands are passed on", () => {
  expect(unprivilegedExec('{"Cmd":["sh"], "Privileged":false}')).toBe(
    '{"Cmd":["sh"],"Privileged":false}',
  );
  expect(() => unprivilegedExec('{"Cmd":["sh"]} {"Privileged":true}')).toThrow("invalid JSON");
});

test("a task whose template is unknown counts as one with access to its host", () => {
  const view = { revision: () => undefined, service: () => undefined } as unknown as StoreView;
  expect(() => checkConfined(view, sampleTask("t1", "web"))).toThrow("needs the role admin");
});
