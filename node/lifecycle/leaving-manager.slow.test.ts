import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";

import { afterEach, describe, expect, test, vi } from "vitest";

import { LEAVE_RAFT } from "../../manager/consensus/membership/membership-rpc.js";
import { OutcomeUnknownError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import { LEAVE } from "../../shared/rpc/dispatcher-rpc.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import { RELAXED } from "../../test/e2e/failure-detection.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, joinRequest, temporaryFolder } from "../../test/test-host.js";
import { LocalManager } from "../as-manager/local-manager.js";
import { ManagerRole } from "../as-manager/manager-role.js";

afterEach(() => vi.restoreAllMocks());

describe("the leader of two managers that leaves is down, and no member any more", () => {
  test("although a late message names its former role", async () => {
    const { leave } = await twoManagers();
    const resign = vi.spyOn(ManagerRole.prototype, "resign");
    const start = vi.spyOn(LocalManager, "start");
    const setRole = vi.spyOn(ManagerRole.prototype, "setDesiredRole").mockReturnValue();
    vi.spyOn(LocalManager.prototype, "removeState").mockImplementationOnce(async () => {
      setRole.mockRestore();
      (resign.mock.contexts[0] as ManagerRole).setDesiredRole("manager");
      await nextTurn();
    });
    await leave();
    expect(start).not.toHaveBeenCalled();
  });

  test("although the answer to its resignation is lost", async () => {
    const { leave } = await twoManagers();
    failOnce(LEAVE_RAFT, "executed");
    await leave();
  });

  test("although its first report is lost", async () => {
    const { leave } = await twoManagers();
    failOnce(LEAVE, "not-executed");
    await leave();
  });
});

async function twoManagers() {
  const folder = await temporaryFolder();
  const leader = createHost(join(folder, "a"), { hostname: "a" });
  const other = createHost(join(folder, "b"), { hostname: "b" });
  await leader.init(RELAXED);
  await other.join(joinRequest(leader, "manager"));
  const manager = other.node!.manager!;
  const roles = () => manager.raftStatus().members.map(({ role }) => role);
  await waitFor(() => expect(roles().sort()).toEqual(["follower", "leader"]));
  const nodeId = leader.status().nodeId as NodeId;
  return {
    leave: async () => {
      await leader.leave({ forced: true });
      expect(roles()).toEqual(["leader"]);
      expect(manager.store.committed.node(nodeId)?.status).toMatchObject({
        state: "down",
        message: "the node left the cluster",
      });
    },
  };
}

function failOnce(method: object, outcome: "executed" | "not-executed"): void {
  const call = Reflect.get(RpcClient.prototype, "call");
  const spy = vi.spyOn(RpcClient.prototype, "call");
  spy.mockImplementation(async function (this: RpcClient, ...request) {
    if (request[0] !== method) return await call.apply(this, request);
    spy.mockRestore();
    if (outcome === "executed") await call.apply(this, request);
    throw new OutcomeUnknownError("the leader changed");
  });
}
