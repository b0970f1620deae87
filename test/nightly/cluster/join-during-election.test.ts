import { join } from "node:path";

import { afterEach, describe, expect, test, vi } from "vitest";

import { JOIN_RAFT } from "../../../manager/consensus/membership/membership-rpc.js";
import { CALL } from "../../../manager/leader/forward/forward-rpc.js";
import { Store } from "../../../manager/store/store.js";
import {
  OutcomeUnknownError,
  ProposalDroppedError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import { GET_ROOT, ISSUE } from "../../../shared/rpc/ca-rpc.js";
import { RpcClient } from "../../../shared/rpc/rpc-client.js";
import { RemoteError } from "../../../shared/rpc/rpc-error.js";
import { RELAXED } from "../../e2e/failure-detection.js";
import { waitFor } from "../../setup/wait-for.js";
import { createHost, joinRequest, temporaryFolder } from "../../test-host.js";

afterEach(() => vi.restoreAllMocks());

const LOST = new OutcomeUnknownError("this manager lost leadership");
const DROPPED = new ProposalDroppedError("another leader replaced the entry");

describe.each(["leader", "follower"] as const)("a manager that joins through the %s", (via) => {
  test.each([
    ["committed", LOST],
    ["dropped", DROPPED],
  ] as const)("is there once if its writes are %s in an election", async (outcome, error) => {
    const { expectJoin } = await twoManagers();
    const pending = failFirstWrites(["create-node", "set-manager"], outcome, error);
    await expectJoin(via);
    expect([...pending]).toEqual([]);
  });

  test("gets the error of a leader that cannot certify it", async () => {
    const { expectJoin } = await twoManagers();
    failFirstWrites(["create-node"], "dropped", new UnavailableError("no external CA signed"));
    await expect(expectJoin(via)).rejects.toThrow("no external CA signed");
  });
});

test("a manager joins once if the follower loses its connection to the leader", async () => {
  const { expectJoin } = await twoManagers();
  const pending = loseFirstAnswers([GET_ROOT.path, ISSUE.path, JOIN_RAFT.path]);
  await expectJoin("follower");
  expect([...pending]).toEqual([]);
});

test("a manager joins the Raft group after an election that outlasts its first calls", async () => {
  const { expectJoin } = await twoManagers();
  const call = Reflect.get(RpcClient.prototype, "call");
  let refusalsLeft = 3;
  const spy = vi.spyOn(RpcClient.prototype, "call");
  spy.mockImplementation(async function (this: RpcClient, method, request, options) {
    if (method.path !== JOIN_RAFT.path || refusalsLeft === 0)
      return await call.call(this, method, request, options);
    refusalsLeft--;
    throw new RemoteError("no-leader", "the cluster has no leader", this);
  });
  await expectJoin("follower");
  expect(refusalsLeft).toBe(0);
});

test("a manager keeps its place in the Raft group if an earlier call of its join arrives late", async () => {
  const { expectJoin } = await twoManagers();
  const call = Reflect.get(RpcClient.prototype, "call");
  let delayed: unknown;
  let answer: unknown;
  const spy = vi.spyOn(RpcClient.prototype, "call");
  spy.mockImplementation(async function (this: RpcClient, method, request, options) {
    const send = (sent: unknown) => call.call(this, method, sent, options);
    if (method.path !== JOIN_RAFT.path || answer !== undefined) return await send(request);
    if (delayed === undefined) {
      delayed = request;
      throw new RemoteError("outcome-unknown", "the leader has changed", this);
    }
    answer = await send(request);
    expect(await send(delayed)).toEqual(answer);
    return answer;
  });
  await expectJoin("leader");
  expect(answer).toBeDefined();
});

async function twoManagers() {
  const folder = await temporaryFolder();
  const host = (hostname: string) => createHost(join(folder, hostname), { hostname });
  const hosts = { leader: host("a"), follower: host("b"), joining: host("c") };
  await hosts.leader.init(RELAXED);
  const request = joinRequest(hosts.leader, "manager");
  await hosts.follower.join(request);
  const manager = hosts.leader.node!.manager!;
  const roles = () => manager.raftStatus().members.map(({ role }) => role);
  return {
    expectJoin: async (via: "leader" | "follower") => {
      const { address } = manager.managers.find(
        ({ nodeId }) => nodeId === hosts[via].status().nodeId,
      )!;
      await hosts.joining.join({ ...request, RemoteAddrs: [address] });
      const stored = manager.store.committed.nodes().map(({ id }) => id);
      const expected = Object.values(hosts).map((each) => each.status().nodeId);
      expect(new Set(stored)).toEqual(new Set(expected));
      await waitFor(() => expect(roles().sort()).toEqual(["follower", "follower", "leader"]));
    },
  };
}

/** @returns the kinds of changes that have not failed yet */
function failFirstWrites(kinds: string[], outcome: "committed" | "dropped", error: Error) {
  const pending = new Set(kinds);
  const update = Reflect.get(Store.prototype, "update");
  const spy = vi.spyOn(Store.prototype, "update");
  spy.mockImplementation(async function (this: Store, write, options) {
    let failing: unknown;
    const watched: typeof write = (tx) => {
      const apply = vi.spyOn(tx, "apply");
      const value = write(tx);
      failing = apply.mock.calls.find(([{ kind }]) => pending.delete(kind));
      if (failing !== undefined && outcome === "dropped") throw error;
      return value;
    };
    const value = await update.call(this, watched, options);
    if (failing !== undefined) throw error;
    return value;
  });
  return pending;
}

/** @returns the paths of the forwarded calls that have not failed yet */
function loseFirstAnswers(paths: string[]) {
  const pending = new Set(paths);
  const call = Reflect.get(RpcClient.prototype, "call");
  const spy = vi.spyOn(RpcClient.prototype, "call");
  spy.mockImplementation(async function (this: RpcClient, method, request, options) {
    const answer = await call.call(this, method, request, options);
    if (method.path === CALL.path && pending.delete((request as { path: string }).path))
      throw new RemoteError("unavailable", "the connection was lost", this);
    return answer;
  });
  return pending;
}
