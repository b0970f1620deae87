/**
 * Raft transports without members: real certificates, gRPC on the loopback interface, and a record
 * of all received messages.
 */
import type { MemberId } from "../manager/raft/core/member-id.js";
import type { Message, SnapshotMessage } from "../manager/raft/core/message.js";
import type { PeerListener } from "../manager/raft/peers.js";
import { RaftTransport } from "../manager/raft/transport/raft-transport.js";
import type { NodeId } from "../shared/model/ids.js";
import { systemRandom } from "../shared/ports/system-random.js";
import { RpcServer } from "../shared/rpc/rpc-server.js";
import { type TestCluster, testCluster } from "./identities.js";
import { testLogger } from "./setup/bug-watch.js";
import { patientClock } from "./setup/patient-clock.js";
import { TcpProxy } from "./tcp-proxy.js";

export class RecordingListener implements PeerListener {
  readonly messages: Message[] = [];
  readonly unreachables: MemberId[] = [];
  /** Handles an incoming snapshot. */
  takeSnapshot: (message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>) => Promise<void> =
    () => Promise.reject(new Error("no snapshot was expected"));

  received(message: Message): void {
    this.messages.push(message);
  }

  receivedSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.takeSnapshot(message, chunks);
  }

  unreachable(id: MemberId): void {
    this.unreachables.push(id);
  }
}

export interface Station {
  readonly id: MemberId;
  readonly listener: RecordingListener;
  readonly transport: RaftTransport;
  readonly server: RpcServer;
  readonly port: number;
  /** The proxy through which the others reach it. */
  line: TcpProxy;
}

export class Stations {
  readonly cluster: TestCluster;
  readonly removed = new Set<MemberId>();
  readonly removalNotices: { readonly member: MemberId; readonly by: MemberId }[] = [];
  /** Stands in for the addresses in the log. */
  readonly addresses = new Map<MemberId, string>();
  readonly #running: Station[] = [];
  readonly #lines: TcpProxy[] = [];

  static async create(): Promise<Stations> {
    return new Stations(await testCluster());
  }

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
  }

  async start(name: string): Promise<Station> {
    const id = name as MemberId;
    const { identity } = await this.cluster.certify("manager", { nodeId: name as NodeId });
    const server = new RpcServer({ identity, clock: patientClock, logger: testLogger });
    const transport = new RaftTransport({
      id,
      identity,
      clock: patientClock,
      random: systemRandom(),
      logger: testLogger,
      addressOf: (member) => this.addresses.get(member),
      ownAddress: () => this.addresses.get(id),
      mayActFor: ({ nodeId }, member) => (nodeId as string) === member,
      isRemoved: (member) => this.removed.has(member),
      onRemoved: (by) => this.removalNotices.push({ member: id, by }),
    });
    transport.serveOn(server);
    const port = await server.listen({ host: "127.0.0.1", port: 0 });
    const line = await TcpProxy.to(port);
    this.addresses.set(id, line.address);
    const listener = new RecordingListener();
    transport.setListener(listener);
    const station = { id, listener, transport, server, port, line };
    this.#running.push(station);
    return station;
  }

  /** Gives the station a new address; the old proxy stays. */
  async relocate(station: Station): Promise<TcpProxy> {
    this.#lines.push(station.line);
    station.line = await TcpProxy.to(station.port);
    this.addresses.set(station.id, station.line.address);
    return station.line;
  }

  stop({ transport, server, line }: Station): void {
    transport.close();
    server.close();
    line.close();
  }

  close(): void {
    for (const line of this.#lines.splice(0)) line.close();
    for (const station of this.#running.splice(0)) this.stop(station);
  }
}
