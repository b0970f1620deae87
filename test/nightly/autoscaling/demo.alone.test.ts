// `npm run demo -- scale` as started by a user.
import { afterEach, beforeEach, expect, test } from "vitest";

import { describeWithEngine } from "../../setup/requirements.js";
import { DemoFolder } from "../demos/demo-folder.js";

let demo: DemoFolder;
beforeEach(() => {
  demo = new DemoFolder();
});
afterEach(() => demo[Symbol.dispose]());

describeWithEngine("the scenario scale", (socket) => {
  test.each(["process", "docker"])("follows a queue up and down with the engine %s", (engine) => {
    const { status, stdout, stderr } = demo.run(["scale", "--engine", engine], `unix://${socket}`);
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
    expect(stdout).toMatch(
      / to 8 replicas: the load was \d+ by the command[^]* to 1 replicas: for 10s/,
    );
    expect(demo.leftBehind()).toEqual({ processes: [], files: [] });
  });
});
