import { expect, test } from "vitest";

import type { TaskId } from "../../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../../shared/model/node-networks.js";
import { NameIndex, OCCASIONAL_PERIOD } from "./dns-answers.js";
import { NO_CHOICE, withRouterNames } from "./router-names.js";

const task = (address: string, pool: string, state = "serving", revision = 1) => ({
  taskId: address,
  addresses: [address, "fd00::1"],
  state,
  routed: { serviceId: "web", revision, pool },
});

const NO_NAMES = { listen: [], networks: [], clients: [] };

function resolve(name: string, endpoints: object[], from = "127.0.0.1"): unknown {
  const node = { networks: [{ endpoints }] } as unknown as NodeNetworks;
  const index = new NameIndex(withRouterNames(NO_NAMES, node, NO_CHOICE));
  const answer = index.answer(from, { name, type: "A" }, 0);
  return answer.kind === "addresses" ? answer.addresses : answer.kind;
}

test("the router finds the tasks that serve, and canaries only by their own name", () => {
  const tasks = [
    task("10.0.0.1", "main"),
    task("10.0.0.2", "main", "silent"),
    task("10.0.0.3", "canary"),
  ];
  expect(resolve("main.web.routes", tasks)).toEqual(["10.0.0.1"]);
  expect(resolve("canary.web.routes", tasks)).toEqual(["10.0.0.3"]);
  expect(resolve("main.web.routes", tasks, "10.0.0.1")).toBe("wait");
});

test("other tasks stand in for missing canaries, and canaries for none", () => {
  expect(resolve("canary.web.routes", [task("10.0.0.1", "main")])).toEqual(["10.0.0.1"]);
  expect(resolve("main.web.routes", [task("10.0.0.3", "canary")])).toEqual(["255.255.255.255"]);
});

test("a slow task is preferred only now and then, unless no other serves", () => {
  const answersWithSlow = (name: string, endpoints: object[]) => {
    const node = { networks: [{ endpoints }] } as unknown as NodeNetworks;
    const index = new NameIndex(
      withRouterNames(NO_NAMES, node, { ...NO_CHOICE, slow: new Set(["10.0.0.1" as TaskId]) }),
    );
    return Array.from({ length: 2 * OCCASIONAL_PERIOD }, () =>
      index.answer("127.0.0.1", { name, type: "A" }, 0),
    ).filter((answer) => answer.kind === "addresses" && answer.addresses.includes("10.0.0.1"));
  };
  const slow = task("10.0.0.1", "main");
  const both = [slow, task("10.0.0.2", "main")];
  expect(answersWithSlow("preferred.main.web.routes", both)).toHaveLength(2);
  expect(answersWithSlow("main.web.routes", both)).toHaveLength(2 * OCCASIONAL_PERIOD);
  expect(answersWithSlow("preferred.main.web.routes", [slow])).toHaveLength(2 * OCCASIONAL_PERIOD);
});

test("the other version of a task is one that serves, or else one that starts or stops", () => {
  const otherOf = (other: object) =>
    resolve("other.10.0.0.1.routes", [task("10.0.0.1", "main", "serving", 2), other]);
  expect(otherOf(task("10.0.0.2", "main", "serving", 3))).toEqual(["10.0.0.2"]);
  expect(otherOf(task("10.0.0.2", "main", "silent", 1))).toEqual(["10.0.0.2"]);
  // Another router may know already that it serves.
  expect(otherOf(task("10.0.0.2", "main", "silent", 3))).toEqual(["10.0.0.2"]);
  const none = ["255.255.255.255"];
  expect(otherOf(task("10.0.0.2", "main", "serving", 2))).toEqual(none);
  expect(otherOf(task("10.0.0.2", "canary", "serving", 3))).toEqual(none);
  expect(otherOf({ ...task("10.0.0.2", "main", "silent", 1), node: "down" })).toEqual(none);
});
