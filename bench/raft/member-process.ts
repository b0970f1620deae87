/**
 * A process that runs one Raft member only: the real log, transport and certificates, with a state
 * machine that counts. Controlled by its parent through `member-messages.ts`, and exits with it.
 */
import type { MemberId } from "../../manager/raft/core/member-id.js";
import { nodeDisk } from "../../manager/raft/node-disk.js";
import { RaftMember } from "../../manager/raft/raft-member.js";
import type {
  CommittedEntry,
  Leadership,
  StateMachine,
} from "../../manager/raft/replicated-log.js";
import { RaftTransport } from "../../manager/raft/transport/raft-transport.js";
import { assert } from "../../shared/errors/assert.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { RpcServer } from "../../shared/rpc/rpc-server.js";
import { fixedIdentity } from "../../shared/rpc/tls-identity.js";
import { runLoad } from "./load.js";
import type {
  LoadRequest,
  MemberRequest,
  MemberResponse,
  StartRequest,
} from "./member-messages.js";

/** Counts entries and hashes their positions; equal on members that agree. */
class Counter implements StateMachine {
  index = 0;
  digest = 0;
  #term = 0;

  apply(entries: readonly CommittedEntry[]): void {
    for (const { index, term, data } of entries) {
      this.index = index;
      this.#term = term;
      this.digest = (Math.imul(this.digest, 31) + index + data.length + (data[0] ?? 0)) | 0;
    }
  }

  snapshot(): ReturnType<StateMachine["snapshot"]> {
    const { index, digest } = this;
    return { index, term: this.#term, chunks: chunksOf({ index, term: this.#term, digest }) };
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) {
      const state = JSON.parse(new TextDecoder().decode(chunk)) as ReturnType<Counter["state"]>;
      [this.index, this.#term, this.digest] = state;
    }
  }

  state(): [number, number, number] {
    return [this.index, this.#term, this.digest];
  }

  leadershipChanged(_leadership: Leadership): void {
    // Irrelevant to this state machine.
  }
}

// oxlint-disable-next-line typescript/require-await -- chunks are asynchronous by contract
async function* chunksOf(state: {
  readonly index: number;
  readonly term: number;
  readonly digest: number;
}): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(JSON.stringify([state.index, state.term, state.digest]));
}

const counter = new Counter();
let member: RaftMember | undefined;

async function start(order: StartRequest): Promise<RaftMember> {
  const id = order.id as MemberId;
  const { certificatePem, keyPem, rootPem } = order;
  const identity = fixedIdentity({ certificatePem, keyPem, rootPem });
  const shared = { clock: systemClock, random: systemRandom(), logger: silentLogger };
  const server = new RpcServer({ identity, ...shared });
  const transport = new RaftTransport({
    id,
    identity,
    ...shared,
    addressOf: (other) => order.addresses[other],
    ownAddress: () => order.addresses[id],
    mayActFor: ({ nodeId }, other) => (nodeId as string) === other,
    isRemoved: () => false,
    onRemoved: () => undefined,
  });
  transport.serveOn(server);
  await server.listen({ host: "127.0.0.1", port: order.port });
  const isEncrypted = (): boolean => order.storage === "encrypted";
  const opened = await RaftMember.open({
    id,
    disk: nodeDisk,
    dir: order.folder,
    ...shared,
    stateMachine: counter,
    encryption: { entry: isEncrypted, snapshot: isEncrypted },
    peers: transport,
    beginning: order.beginning,
    onFatal: (error) => {
      throw error;
    },
  });
  transport.setListener(opened);
  return opened;
}

async function load(order: LoadRequest): Promise<MemberResponse> {
  const leader = startedMember();
  const data = Buffer.alloc(order.entryBytes, 7);
  const figures = await runLoad(order, () => leader.propose(data));
  return { kind: "load", figures };
}

async function answer(question: MemberRequest): Promise<MemberResponse> {
  switch (question.kind) {
    case "start":
      member = await start(question);
      return { kind: "done" };
    case "add-voter": {
      const id = question.id as MemberId;
      const changes = [{ kind: "add-voter", id } as const];
      await startedMember().changeMembership({ kind: "change", joint: "if-needed", changes });
      return { kind: "done" };
    }
    case "load":
      return load(question);
    case "status": {
      const { user, system } = process.cpuUsage();
      const cpuMs = (user + system) / 1_000;
      return { kind: "status", applied: counter.index, digest: counter.digest, cpuMs };
    }
  }
}

function startedMember(): RaftMember {
  assert(member !== undefined, "the member was started");
  return member;
}

process.on("message", (question: MemberRequest) => {
  void answer(question).then((response) => process.send?.(response));
});
process.on("disconnect", () => {
  process.exit();
});
