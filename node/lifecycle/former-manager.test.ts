/**
 * A manager's certificate is valid for months, and a copy of it may be anywhere: it must lose its
 * power with the role of its node. One real manager, and the calls of a second one.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { createCertificateRequest } from "../../manager/certificates/ca/authority.js";
import { JOIN_RAFT } from "../../manager/consensus/membership/membership-rpc.js";
import { REQUEST } from "../../manager/leader/forward/forward-rpc.js";
import type { MemberId } from "../../manager/raft/core/member-id.js";
import { MESSAGES } from "../../manager/raft/transport/raft-rpc.js";
import type { NodeId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { ISSUE } from "../../shared/rpc/ca-rpc.js";
import { formatHostPort } from "../../shared/rpc/host-port.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import { fixedIdentity } from "../../shared/rpc/tls-identity.js";
import { patientClock as clock } from "../../test/setup/patient-clock.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { LocalManager } from "../as-manager/local-manager.js";
import { FEATURES } from "../features.js";
import { initIdentity } from "../identity/identity.js";
import { initialClusterState } from "./initial-cluster-state.js";

const LOOPBACK = { host: "127.0.0.1", port: 0 };

let dataDir: string;
let local: LocalManager;
const clients: RpcClient[] = [];

beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), "skep-former-manager-"));
  const random = systemRandom();
  const { identity, authority } = await initIdentity({ dataDir, clock, random });
  const issued = { node: identity.node, authority };
  const host = { hostname: "first", routes: [] };
  local = await LocalManager.start({
    features: FEATURES,
    dataDir,
    identity,
    founding: initialClusterState({}, issued, { clock, random }, host),
    addresses: { listen: LOOPBACK, advertise: LOOPBACK, daemon: { listen: LOOPBACK } },
    join: () => Promise.reject(new Error("the first manager joins nothing")),
    answerRequest: () => Promise.resolve({ status: 200, contentType: "", body: "join tokens" }),
    clock,
    random,
    logger: silentLogger,
    onFatal: (error) => {
      throw error;
    },
  });
});

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await local.close();
  await rm(dataDir, { recursive: true, force: true });
});

/** A node that joins with the manager's token, up to its place in the Raft group. */
async function joinAsManager(): Promise<{ client: RpcClient; nodeId: NodeId; member: MemberId }> {
  const address = formatHostPort(local.address);
  const { authority, joinTokens } = local.manager.store.committed.cluster()!;
  const rootPem = authority.certificatePem;
  const stranger = new RpcClient({ address, trust: { kind: "root", rootPem }, clock });
  const { keyPem, csrPem } = await createCertificateRequest();
  const issued = await stranger.call(ISSUE, { csrPem, token: joinTokens.manager });
  const identity = fixedIdentity({ keyPem, certificatePem: issued.certificatePem, rootPem });
  const client = new RpcClient({ address, trust: { kind: "member", identity }, clock });
  clients.push(stranger, client);
  // The address is that of the first manager, which refuses messages for another member.
  const { self } = await client.call(JOIN_RAFT, local.address);
  return { client, nodeId: issued.nodeId, member: self.memberId };
}

/** Opens a stream of Raft messages; ends after so many answers. */
async function talkAs(client: RpcClient, from: MemberId, answers: number): Promise<void> {
  const stream = client.open(MESSAGES);
  const to = local.manager.raftStatus().memberId as MemberId;
  stream.send({ kind: "hello", hello: { from, to, address: "" } });
  let received = 0;
  for await (const _pong of stream.messages) {
    if (++received === answers) return;
    await clock.sleep(5, new AbortController().signal);
    stream.send({ kind: "ping", ping: received });
  }
}

test("a demoted or removed manager is refused, and its streams end", async () => {
  const { client, nodeId, member } = await joinAsManager();
  const readTokens = (): Promise<unknown> =>
    client.call(REQUEST, { method: "GET", url: "/swarm", headers: {}, body: "" });
  await expect(readTokens()).resolves.toMatchObject({ body: "join tokens" });
  const talk = expect(talkAs(client, member, Infinity)).rejects.toThrow(
    `${member} was removed from the raft group`,
  );

  const { store } = local.manager;
  await store.update((tx) => {
    const { spec } = tx.view.node(nodeId)!;
    tx.apply({ kind: "update-node", nodeId, spec: { ...spec, Role: "worker" } });
  });
  await talk;
  const refusal = `node ${nodeId} is not a manager of this cluster any more`;
  await waitFor(() => expect(readTokens()).rejects.toThrow(refusal));

  await store.update((tx) => tx.apply({ kind: "remove-node", nodeId }));
  await expect(readTokens()).rejects.toThrow(refusal);
  await expect(client.call(JOIN_RAFT, local.address)).rejects.toThrow(refusal);
  await expect(talkAs(client, member, 1)).rejects.toThrow("was removed from the raft group");
  const invented = "1.999999999" as MemberId;
  await expect(talkAs(client, invented, 1)).rejects.toThrow(`may not act for ${invented}`);
  const { csrPem } = await createCertificateRequest();
  await expect(client.call(ISSUE, { csrPem })).rejects.toThrow(nodeId);
});
