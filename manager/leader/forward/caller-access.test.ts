import { describe, expect, test } from "vitest";

import type { ClusterId, NodeId } from "../../../shared/model/ids.js";
import type { Node, NodeRole } from "../../../shared/model/node.js";
import type { Caller } from "../../../shared/rpc/caller.js";
import { ANY_NODE, type RpcMethod } from "../../../shared/rpc/rpc-method.js";
import type { StoreReader } from "../../store/store-access.js";
import { CallerAccess } from "./caller-access.js";

const ID = "n1" as NodeId;
const FOR_MANAGERS: RpcMethod = { path: "/test.Test/M", callers: ["manager"] };
const FOR_NODES: RpcMethod = { path: "/test.Test/N", callers: ANY_NODE };
const OPEN: RpcMethod = { path: "/test.Test/O", callers: "anyone" };

const certified: Caller = {
  address: "192.0.2.1",
  node: {
    nodeId: ID,
    role: "manager",
    clusterId: "c1" as ClusterId,
    validFromMs: 0,
    validUntilMs: Infinity,
  },
};

type Known = "absent" | NodeRole | "leaving";

function nodeAs(known: Known): Node | undefined {
  if (known === "absent") return undefined;
  const manager = known === "leaving" && { manager: { memberId: "1.1", address: "" } };
  const spec = { Role: known === "manager" ? "manager" : "worker" };
  return { id: ID, spec, ...manager } as unknown as Node;
}

/** @param later what the manager knows once it has caught up. */
function accessWith(now: Known, later: Known = now): { access: CallerAccess; waits: () => number } {
  let known = now;
  let waits = 0;
  const store = {
    get committed() {
      return { node: () => nodeAs(known) };
    },
  } as unknown as StoreReader;
  const catchUp = (): Promise<void> => {
    waits++;
    known = later;
    return Promise.resolve();
  };
  return { access: new CallerAccess({ store, catchUp }), waits: () => waits };
}

describe("a node with a manager's certificate", () => {
  test.each<[Known, Known, RpcMethod, string | undefined]>([
    ["manager", "manager", FOR_MANAGERS, undefined],
    ["leaving", "leaving", FOR_MANAGERS, undefined],
    ["worker", "worker", FOR_MANAGERS, "member-removed"],
    ["worker", "worker", FOR_NODES, undefined],
    ["absent", "absent", FOR_MANAGERS, "member-removed"],
    ["absent", "absent", FOR_NODES, "not-found"],
    ["absent", "absent", OPEN, undefined],
    // It joined or was promoted a moment ago.
    ["absent", "manager", FOR_MANAGERS, undefined],
    ["worker", "manager", FOR_MANAGERS, undefined],
  ])("%s, then %s, calls %o: %s", async (now, later, method, code) => {
    const { access } = accessWith(now, later);
    const check = access.check(method, certified);
    if (code === undefined) await expect(check).resolves.toBeUndefined();
    else await expect(check).rejects.toMatchObject({ code });
  });

  test("that is known as one does not have to wait", async () => {
    const { access, waits } = accessWith("manager");
    await access.check(FOR_MANAGERS, certified);
    expect(waits()).toBe(0);
  });
});
