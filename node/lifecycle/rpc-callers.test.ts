/** Every kind of caller against every RPC of the protocol files, on a real manager. */
import { createSecureContext } from "node:tls";

import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import protobuf from "protobufjs";
import { expect, onTestFinished, test } from "vitest";

import { issueClientCertificate } from "../../manager/certificates/ca/api-certificates.js";
import { createCertificateRequest } from "../../manager/certificates/ca/authority.js";
import { JOIN_RAFT } from "../../manager/consensus/membership/membership-rpc.js";
import type { ClientRole } from "../../shared/docker-api/client-certificate.js";
import type { ClusterError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import { effectiveRole, type NodeRole } from "../../shared/model/node.js";
import { ISSUE } from "../../shared/rpc/ca-rpc.js";
import { SESSION } from "../../shared/rpc/dispatcher-rpc.js";
import { parseHostPort } from "../../shared/rpc/host-port.js";
import { readProtoFiles } from "../../shared/rpc/proto-files.mjs";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import { fromServiceError } from "../../shared/rpc/rpc-error.js";
import { fixedIdentity } from "../../shared/rpc/tls-identity.js";
import { RELAXED } from "../../test/e2e/failure-detection.js";
import { patientClock as clock } from "../../test/setup/patient-clock.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, joinRequest, temporaryFolder } from "../../test/test-host.js";
import type { NodeLifecycle } from "./node-lifecycle.js";

const OPEN = ["CertificateAuthority/GetRoot", "CertificateAuthority/ReportLocked"];
/** Data is taken only on a stream that the manager has requested in the node's session. */
const REQUESTED = ["Logs/Publish", "Tunnels/Open", "Volumes/Transfer"];
/** Only a host with volumes answers these, and only for the peers in its assignments (`node/peer-server.test.ts`). */
const FOR_PEERS = [
  "Leases/RenewAtStandby",
  "Rounds/Begin",
  "Rounds/Commit",
  "Rounds/Offer",
  "Rounds/Poll",
];
const FOR_NODES = [
  ...OPEN,
  ...["Attachments/Attach", "Attachments/Detach", "Attachments/Observe"],
  ...["CertificateAuthority/Issue", "Images/FindNamed", "Leases/RenewAtLeader"],
  ...["Dispatcher/Leave", "Dispatcher/Session", "Dispatcher/ShutDown"],
];
const FOR_MANAGERS = [
  ...FOR_NODES,
  ...["CertificateAuthority/ConfirmUnlockKey", "Images/Record", "Images/ReportCopies"],
  ...["Forward/Call", "Forward/Request", "Forward/Requests", "Members/Enlist", "Members/Resign"],
  ...["Logs/Connect", "Tunnels/Connect", "Volumes/Connect", "Raft/Messages", "Raft/Snapshot"],
];

/** They change what the caller may do, so they are called last. */
const LEAVING = ["Members/Enlist", "Dispatcher/Leave", "Members/Resign"];
const METHODS = methodsIn(protobuf.Root.fromJSON(readProtoFiles()).resolveAll()).toSorted(
  (a, b) => LEAVING.indexOf(nameOf(a)) - LEAVING.indexOf(nameOf(b)),
);
const CHANNEL = { "grpc.ssl_target_name_override": "manager.skep", "grpc.enable_http_proxy": 0 };
const unchanged = (bytes: Buffer): Buffer => bytes;

/** Undefined: answered. */
type Outcome = ClusterError | undefined;

interface Caller {
  readonly keyPem?: string;
  readonly certificatePem?: string;
  readonly nodeId?: NodeId;
  readonly memberId?: string;
}

const CALLERS: [string, (host: NodeLifecycle) => Promise<Caller>, string[]][] = [
  ["a host without a certificate", () => Promise.resolve({}), OPEN],
  ["a worker", (host) => join(host, "worker"), FOR_NODES],
  ["a removed worker", async (host) => remove(host, await join(host, "worker")), OPEN],
  ["a manager", (host) => join(host, "manager"), FOR_MANAGERS],
  ["a demoted manager", async (host) => demote(host, await join(host, "manager")), FOR_NODES],
  ["a removed manager", async (host) => remove(host, await join(host, "manager")), OPEN],
  ["a viewer", (host) => apiClient(host, "viewer"), []],
  ["an operator", (host) => apiClient(host, "operator"), []],
  ["an administrator", (host) => apiClient(host, "admin"), []],
  ["a manager of another cluster", foreignManager, OPEN],
];

test("the table has every RPC", () => {
  expect(METHODS.map(nameOf).sort()).toEqual([...FOR_MANAGERS, ...REQUESTED, ...FOR_PEERS].sort());
});

test.each(CALLERS)("%s is refused all but its own RPCs", async (_, create, allowed) => {
  const host = await createCluster();
  const caller = await create(host);
  const outcomes: Record<string, string> = {};
  const client = connectWithGrpc(host, caller);
  for (const method of METHODS.filter((one) => !FOR_PEERS.includes(nameOf(one)))) {
    const error = await call(client, host, caller, method);
    if (!isRefusal(error, caller)) outcomes[nameOf(method)] = error?.message ?? "answered";
  }
  expect(Object.keys(outcomes).sort(), JSON.stringify(outcomes)).toEqual(allowed.toSorted());
});

/** Other errors are about the request, which is empty. */
function isRefusal(error: Outcome, { nodeId }: Caller): boolean {
  if (error === undefined) return false;
  return (
    ["unauthenticated", "permission-denied", "member-removed"].includes(error.code) ||
    (error.code === "not-found" && error.message.includes(`node ${nodeId} `)) ||
    /does not expect the stream|was removed from the swarm/.test(error.message)
  );
}

/** With gRPC's own client: Skep's would not even present some of these certificates. */
function connectWithGrpc(host: NodeLifecycle, caller: Caller): Client {
  const { certificatePem: cert, keyPem: key } = caller;
  const context = createSecureContext({ cert, key, ca: host.node!.identity.rootPem });
  const tls = credentials.createFromSecureContext(context, {
    checkServerIdentity: () => undefined,
  });
  const client = new Client(addressOf(host), tls, CHANNEL);
  onTestFinished(() => client.close());
  return client;
}

async function call(
  client: Client,
  host: NodeLifecycle,
  caller: Caller,
  rpc: protobuf.Method,
): Promise<Outcome> {
  const path = `/${rpc.parent!.fullName.slice(1)}/${rpc.name}`;
  const stream = client.makeBidiStreamRequest(path, unchanged, unchanged);
  stream.write(Buffer.from(rpc.resolvedRequestType!.encode(firstMessage(host, caller)).finish()));
  if (rpc.requestStream !== true) stream.end();
  const outcome = await new Promise<Outcome>((resolve) => {
    stream.on("data", (bytes: Buffer) => {
      // A removed node gets messages, too, but no session.
      if (path !== SESSION.path || SESSION.response.decode(bytes).kind === "welcome")
        resolve(undefined);
    });
    stream.on("error", (error: ServiceError) => resolve(fromServiceError(error, addressOf(host))));
  });
  stream.cancel();
  return outcome;
}

function addressOf(host: NodeLifecycle): string {
  return host.node!.manager!.store.committed.node(host.node!.identity.node.nodeId)!.manager!
    .address;
}

/** What any stream needs to begin; each type of message takes the fields that it knows. */
function firstMessage(host: NodeLifecycle, { memberId = "1.999" }: Caller): object {
  const to = host.node!.manager!.raftStatus().memberId;
  const hello = { from: memberId, to, fence: {}, streamId: "unrequested" };
  const lists = { voters: [to], outgoing: [], learners: [], learnersNext: [] };
  const membership = JSON.stringify({ ...lists, autoLeave: false });
  const message = { term: 1, snapshot: { last: { index: 1, term: 1 }, membership } };
  return { hello, streamId: hello.streamId, begin: { hello, transfer: "one", message } };
}

async function createCluster(): Promise<NodeLifecycle> {
  const host = createHost(await temporaryFolder());
  await host.init(RELAXED);
  return host;
}

function connect(host: NodeLifecycle, own?: { keyPem: string; certificatePem: string }): RpcClient {
  const { rootPem } = host.node!.identity;
  const trust =
    own === undefined
      ? ({ kind: "root", rootPem } as const)
      : ({ kind: "member", identity: fixedIdentity({ ...own, rootPem }) } as const);
  const client = new RpcClient({ address: addressOf(host), trust, clock });
  onTestFinished(() => client.close());
  return client;
}

async function join(host: NodeLifecycle, role: NodeRole): Promise<Caller> {
  const { keyPem, csrPem } = await createCertificateRequest();
  const token = joinRequest(host, role).JoinToken;
  const { certificatePem, nodeId } = await connect(host).call(ISSUE, { csrPem, token });
  const client = connect(host, { keyPem, certificatePem });
  if (role === "worker") return { keyPem, certificatePem, nodeId };
  // The address is that of the first manager, which refuses messages for another member.
  const { self } = await client.call(JOIN_RAFT, parseHostPort(client.address));
  return { keyPem, certificatePem, nodeId, memberId: self.memberId };
}

async function demote(host: NodeLifecycle, caller: Caller): Promise<Caller> {
  const { store } = host.node!.manager!;
  const nodeId = caller.nodeId!;
  await store.update((tx) => {
    const { spec } = tx.view.node(nodeId)!;
    tx.apply({ kind: "update-node", nodeId, spec: { ...spec, Role: "worker" } });
  });
  await waitFor(() => expect(effectiveRole(store.committed.node(nodeId)!)).toBe("worker"));
  return caller;
}

async function remove(host: NodeLifecycle, caller: Caller): Promise<Caller> {
  await demote(host, caller);
  const { store } = host.node!.manager!;
  await store.update((tx) => tx.apply({ kind: "remove-node", nodeId: caller.nodeId! }));
  return caller;
}

async function apiClient(host: NodeLifecycle, role: ClientRole): Promise<Caller> {
  const { keyPem, csrPem } = await createCertificateRequest();
  const cluster = host.node!.manager!.store.committed.cluster()!;
  const subject = { name: "client", role, nowWallMs: clock.wallMs(), lifeMs: 3_600_000 };
  const { certificatePem } = await issueClientCertificate(cluster, csrPem, subject);
  return { keyPem, certificatePem };
}

async function foreignManager(): Promise<Caller> {
  return (await createCluster()).node!.identity.current;
}

function methodsIn(parent: protobuf.ReflectionObject): protobuf.Method[] {
  if (parent instanceof protobuf.Service) return parent.methodsArray;
  return parent instanceof protobuf.Namespace ? parent.nestedArray.flatMap(methodsIn) : [];
}

function nameOf({ name, parent }: protobuf.Method): string {
  return `${parent!.name}/${name}`;
}
