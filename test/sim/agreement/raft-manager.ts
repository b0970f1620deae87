/**
 * The Raft member of one simulated manager: the disk persists, the member exists while the process
 * runs.
 */
import type { MemberId } from "../../../manager/raft/core/member-id.js";
import type { SegmentSizes } from "../../../manager/raft/log/segment.js";
import { RaftMember } from "../../../manager/raft/raft-member.js";
import type { ReplicatedLog, StateMachine } from "../../../manager/raft/replicated-log.js";
import type { CompactionSettings } from "../../../manager/raft/snapshots/compactor.js";
import { Store } from "../../../manager/store/store.js";
import { reportingBugs } from "../../../shared/errors/bugs.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import type { ConsensusMember, ManagerProcess } from "../cluster/consensus.js";
import type { Network } from "../raft/network.js";
import { type DiskSpeed, ProcessDisk } from "../raft/process-disk.js";
import { streamSnapshot } from "../raft/snapshot-stream.js";
import type { World } from "../raft/timeline.js";
import { type PowerCut, SimulatedDisk } from "../simulated-disk.js";
import type { ReferenceLog } from "./reference-log.js";

export interface RaftManagerSettings {
  readonly compaction: CompactionSettings;
  readonly sizes: SegmentSizes;
}

export interface RaftManagerOptions {
  readonly id: MemberId;
  /** Whether it starts the cluster or joins it. */
  readonly startMode: "bootstrap" | "join";
  readonly world: World;
  readonly network: Network;
  readonly referenceLog: ReferenceLog;
  readonly settings: RaftManagerSettings;
  readonly onFailed: (error: unknown) => void;
  readonly onLeadership: () => void;
}

/** The member's state while the process runs. */
export interface RaftProcess {
  readonly life: ManagerProcess;
  readonly store: Store;
  member: RaftMember | undefined;
}

const DIR = "/raft";
export const NORMAL_SPEED: DiskSpeed = { syncMs: 2, accessMs: 0 };
/**
 * Maximum duration of an event loop turn: messages that arrive during a turn are handled in the
 * next one.
 */
const TURN_MS = 2;

export class RaftManager implements ConsensusMember {
  readonly id: MemberId;
  speed: DiskSpeed = NORMAL_SPEED;
  #disk = new SimulatedDisk();
  readonly #options: RaftManagerOptions;
  #present: RaftProcess | undefined;

  constructor(options: RaftManagerOptions) {
    this.#options = options;
    this.id = options.id;
  }

  get running(): RaftProcess | undefined {
    return this.#present;
  }

  start(life: ManagerProcess): void {
    const logger = reportingBugs(silentLogger, this.#options.onFailed);
    const store = new Store({ clock: life.process, logger });
    const running: RaftProcess = { life, store, member: undefined };
    this.#present = running;
    this.#open(running, life.random.fork("raft")).then(
      (member) => {
        if (this.#present === running) this.#opened(running, member);
      },
      (error: unknown) => {
        if (life.process.state !== "dead") this.#options.onFailed(error);
      },
    );
  }

  stop(cut: PowerCut | undefined): void {
    const { referenceLog, network } = this.#options;
    network.detach(this.id);
    referenceLog.died(this.id);
    this.#present = undefined;
    this.#disk = cut === undefined ? this.#disk.kill() : this.#disk.cutPower(cut);
  }

  async catchUp(): Promise<void> {
    await this.#present!.member!.readIndex(new AbortController().signal);
  }

  #opened(running: RaftProcess, member: RaftMember): void {
    const { life, store } = running;
    running.member = member;
    store.connect(this.#checkedLog(member));
    const station = { process: life.process, listener: member, receivedFrom: () => undefined };
    this.#options.network.attach(this.id, station);
    life.onOpened(store);
  }

  #open({ life, store }: RaftProcess, random: Random): Promise<RaftMember> {
    const { world, network, settings, startMode, onFailed } = this.#options;
    const { process } = life;
    const turns = random.fork("turns");
    const speed = (): DiskSpeed => this.speed;
    const diskOptions = { disk: this.#disk, process, world, random: random.fork("disk"), speed };
    return RaftMember.open({
      id: this.id,
      disk: new ProcessDisk({ ...diskOptions, onOperation: () => undefined }),
      dir: DIR,
      clock: process,
      random: random.fork("member"),
      logger: reportingBugs(silentLogger, onFailed),
      stateMachine: this.#checkedStore(life, store),
      peers: {
        send: (messages) => {
          for (const message of messages) network.send(message);
        },
        sendSnapshot: (message, chunks) =>
          streamSnapshot({ world, network, process }, message, chunks),
      },
      beginning: startMode,
      onFatal: onFailed,
      compaction: () => settings.compaction,
      sizes: settings.sizes,
      defer: (turn) => {
        world.after(turns.below(TURN_MS * 1_000) / 1_000, () => process.enter(turn));
      },
    });
  }

  /** Reports everything that the store applies to the reference copy. */
  #checkedStore(life: ManagerProcess, store: Store): StateMachine {
    const { referenceLog, onLeadership } = this.#options;
    return {
      apply: (entries) => {
        referenceLog.onApply(this.id, entries);
        store.apply(entries);
        referenceLog.checkState(this.id, store);
      },
      snapshot: () => store.snapshot(),
      restore: async (chunks) => {
        await store.restore(chunks);
        referenceLog.checkState(this.id, store);
      },
      leadershipChanged: (leadership) => {
        store.leadershipChanged(leadership);
        life.leadershipChanged(leadership);
        onLeadership();
      },
    };
  }

  /** Reports everything that the log acknowledges to the reference copy. */
  #checkedLog(member: RaftMember): ReplicatedLog {
    const { referenceLog } = this.#options;
    return {
      get leadership() {
        return member.leadership;
      },
      propose: (data) => {
        referenceLog.proposed(this.id, data);
        const outcome = member.propose(data);
        outcome.then(
          (receipt) => referenceLog.acknowledged(this.id, data, receipt),
          () => referenceLog.abandoned(data),
        );
        return outcome;
      },
      readIndex: (signal) => member.readIndex(signal),
      compact: () => member.compact(),
      close: () => member.close(),
    };
  }
}
