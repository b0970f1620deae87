import { expect, test } from "vitest";

import { SshError } from "../errors.js";
import { troubleOf } from "./fleet.js";

test.for(["Cannot connect to skepd", "Cannot find module 'main.js'", "sudo: account is locked"])(
  "the advice to start skepd keeps the host's own message: %s",
  (message) => {
    const trouble = troubleOf(new SshError(message, 1));

    expect(trouble).toContain("systemctl start skepd");
    expect(trouble).toContain(message);
  },
);

test("a failure of ssh itself gets no advice on skepd", () => {
  expect(troubleOf(new SshError("Connection reset", 255))).toBe("ssh: Connection reset");
});
