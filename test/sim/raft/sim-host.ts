/**
 * A simulated host: a persistent disk, and a manager's process that starts, crashes and restarts.
 */
import type { MemberId } from "../../../manager/raft/core/member-id.js";
import { type Membership, votersOf } from "../../../manager/raft/core/membership.js";
import { encodeMembership } from "../../../manager/raft/core/membership-codec.js";
import { isFromLeader, type Message } from "../../../manager/raft/core/message.js";
import {
  DamagedLogError,
  StorageFailedError,
  StorageFullError,
} from "../../../manager/raft/files/log-errors.js";
import { RaftMember } from "../../../manager/raft/raft-member.js";
import { reportingBugs } from "../../../shared/errors/bugs.js";
import { TryAgainError } from "../../../shared/errors/cluster-error.js";
import type { LogFields, Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import type { PowerCut } from "../simulated-disk.js";
import { SimulatedDisk } from "../simulated-disk.js";
import type { Network } from "./network.js";
import { Objects } from "./objects.js";
import type { RunSettings } from "./plan.js";
import { type DiskSpeed, ProcessDisk } from "./process-disk.js";
import type { SafetyChecker } from "./safety-checker.js";
import { type ClockError, SimProcess } from "./sim-process.js";
import { streamSnapshot } from "./snapshot-stream.js";
import type { Timeline } from "./timeline.js";
import type { Trace } from "./trace.js";

export interface SimHostOptions {
  readonly id: MemberId;
  readonly beginning: "bootstrap" | "join";
  readonly world: Timeline;
  readonly random: Random;
  readonly network: Network;
  readonly facts: SafetyChecker;
  readonly trace: Trace;
  readonly settings: RunSettings;
  /** Its process ran: the host must be checked. */
  readonly onRun: (host: SimHost) => void;
  /** It has applied a membership change. */
  readonly onChange: (host: SimHost) => void;
}

export interface ProcessInstance {
  readonly process: SimProcess;
  readonly objects: Objects;
  /** Undefined until it has been opened. */
  member: RaftMember | undefined;
  /** Callbacks that end the open calls of clients. */
  readonly onDeath: Set<() => void>;
}

const DIR = "/raft";
/** Two quorum checks on a clock that is a third slow, and a margin. */
const CONTACT_MS = 2_500;
/** Speed of a healthy disk. */
export const NORMAL_SPEED: DiskSpeed = { syncMs: 4, accessMs: 0 };
/**
 * Delay until the supervisor restarts a process that exited because of a full disk or a failed
 * sync.
 */
const SUPERVISOR_MS = 500;

export class SimHost {
  readonly id: MemberId;
  disk = new SimulatedDisk();
  /** `lost`: permanently, because its log is damaged or the host was discarded. */
  state: "up" | "down" | "lost" = "down";
  life: ProcessInstance | undefined;
  speed: DiskSpeed = NORMAL_SPEED;
  #clock: ClockError = { rate: 1, wallOffsetMs: 0 };
  /** Bits of its disk were flipped: its log may be damaged. */
  flipped = false;
  /** A sync will fail: its process may exit. */
  mayFail = false;
  /** Called before and after each operation of the disk. */
  onOperation: ((when: "before" | "after") => void) | undefined;
  readonly #options: SimHostOptions;
  readonly #random: Random;
  #lives = 0;
  /** The last membership that was checked. */
  #membership: Membership | undefined;
  #membersSeen: Membership | undefined;
  #membersSinceMs = 0;
  readonly #contactAtMs = new Map<MemberId, number>();
  #leadsSinceMs = Infinity;
  /** The last term in which it campaigned. */
  #campaignTerm = 0;
  #campaignSinceMs = 0;

  constructor(options: SimHostOptions) {
    this.#options = options;
    this.id = options.id;
    this.#random = options.random;
  }

  /** Undefined while no member is open there. */
  get member(): RaftMember | undefined {
    return this.life?.member;
  }

  /** It is lost, or may be at its next start. */
  get mayBeLost(): boolean {
    return this.flipped || this.state === "lost";
  }

  start(): void {
    if (this.state !== "down") return;
    const { world, trace } = this.#options;
    this.state = "up";
    const random = this.#random.fork(`life ${++this.#lives}`);
    const process = new SimProcess({
      world,
      random: random.fork("turns"),
      onRun: () => this.#options.onRun(this),
      onThrow: (error) => this.#exited(process, error),
    });
    process.setClock(this.#clock);
    const objects = new Objects(
      this.id,
      this.#options.facts,
      () => life.member?.status.term ?? Infinity,
    );
    const life: ProcessInstance = { process, objects, member: undefined, onDeath: new Set() };
    this.life = life;
    trace.print(`${this.id} starts`);
    process.enter(() => this.#open(life, random));
  }

  /** @param cut undefined: only the process dies. */
  crash(cut: PowerCut | undefined): void {
    const { life } = this;
    if (life === undefined) return;
    const { capacityBytes } = this.disk;
    life.process.kill();
    this.#options.network.detach(this.id);
    this.life = undefined;
    this.state = "down";
    this.disk = cut === undefined ? this.disk.kill() : this.disk.cutPower(cut);
    this.disk.capacityBytes = capacityBytes;
    for (const died of life.onDeath) died();
  }

  /** Sets the error of its clocks, also for its next processes. */
  setClock(clock: ClockError): void {
    this.#clock = clock;
    this.life?.process.setClock(clock);
  }

  /** Checks the invariants of this host after its process ran. */
  check(facts: SafetyChecker): void {
    const { member, objects } = this.life ?? {};
    if (member === undefined || objects === undefined) return;
    const { role, term, lastIndex, appliedIndex, committedIndex, membership } = member.status;
    if (membership !== this.#membersSeen) {
      this.#membersSeen = membership;
      this.#membersSinceMs = this.#options.world.nowMs;
    }
    if (role === "candidate") this.#checkCampaign(facts, term, votersOf(membership));
    if (role === "candidate" || role === "leader") facts.electionStarted(term);
    else facts.memberInTerm(this.id, term);
    if (role === "leader") {
      facts.memberLeads(this.id, term, lastIndex);
      this.#checkLeaderContact(facts, term, votersOf(membership));
    } else this.#leadsSinceMs = Infinity;
    if (objects.index > committedIndex) {
      const detail = `${this.id} applied up to ${objects.index}, committed is ${committedIndex}`;
      facts.violated("nothing is applied before it is committed", detail);
    }
    // While a snapshot is being installed, the membership is ahead of the state.
    if (appliedIndex < committedIndex || membership === this.#membership) return;
    this.#membership = membership;
    facts.membershipIs(this.id, appliedIndex, encodeMembership(membership));
  }

  /**
   * An isolated member must not campaign: its pre-vote gets no answer, and a higher term would only
   * disturb the others.
   */
  #checkCampaign(facts: SafetyChecker, term: number, voters: readonly MemberId[]): void {
    if (term === this.#campaignTerm || voters.every((id) => id === this.id)) return;
    this.#campaignTerm = term;
    this.#campaignSinceMs = this.#options.world.nowMs;
    const fromMs = this.#options.world.nowMs - CONTACT_MS;
    if ([...this.#contactAtMs.values()].some((atMs) => atMs >= fromMs)) return;
    const detail = `${this.id} campaigns in term ${term} without contact for ${CONTACT_MS} ms`;
    facts.violated("isolated members do not campaign", detail);
  }

  /** A leader must have recent contact with a majority of the voters. */
  #checkLeaderContact(facts: SafetyChecker, term: number, voters: readonly MemberId[]): void {
    const { world } = this.#options;
    // The first quorum check of a leader is as much later as its election took.
    const electionMs = term === this.#campaignTerm ? world.nowMs - this.#campaignSinceMs : 0;
    this.#leadsSinceMs = Math.min(this.#leadsSinceMs, world.nowMs + electionMs);
    const awakeSinceMs = this.life?.process.awakeSinceMs ?? 0;
    const fromMs = world.nowMs - CONTACT_MS;
    const sinceMs = Math.max(this.#leadsSinceMs, awakeSinceMs, this.#membersSinceMs);
    if (sinceMs > fromMs) return;
    const peers = voters.filter(
      (id) => id === this.id || (this.#contactAtMs.get(id) ?? 0) >= fromMs,
    );
    if (peers.length > voters.length / 2) return;
    const detail = `${this.id} leads with contact to only ${peers.join(", ")} for ${CONTACT_MS} ms`;
    facts.violated("a leader without a quorum steps down", detail);
  }

  #open(life: ProcessInstance, random: Random): void {
    const { world, network, settings, beginning, facts } = this.#options;
    const { process, objects } = life;
    const speed = (): DiskSpeed => this.speed;
    const disk = new ProcessDisk({
      disk: this.disk,
      process,
      world,
      random: random.fork("disk"),
      speed,
      onOperation: (when) => this.onOperation?.(when),
    });
    const opened = RaftMember.open({
      id: this.id,
      disk,
      dir: DIR,
      clock: process,
      random: random.fork("member"),
      logger: this.#logger(),
      stateMachine: objects,
      encryption: settings.encryption,
      peers: {
        send: (messages) => {
          for (const message of messages) {
            if (isOfAnElection(message)) facts.electionStarted(message.term);
            network.send(message);
          }
        },
        sendSnapshot: (message, chunks) => {
          const { index, membership } = message.snapshot;
          facts.membershipIs(this.id, index, encodeMembership(membership));
          return streamSnapshot({ world, network, process }, message, chunks);
        },
      },
      beginning,
      onFatal: (error) => this.#exited(process, error),
      compaction: () => settings.compaction,
      sizes: settings.sizes,
      limits: settings.limits,
      defer: (turn) => process.defer(turn),
    });
    opened.then(
      (member) => {
        if (process.state === "dead") return;
        life.member = member;
        const receivedFrom = (from: MemberId): void =>
          void this.#contactAtMs.set(from, world.nowMs);
        network.attach(this.id, { process, listener: member, receivedFrom });
      },
      (error: unknown) => this.#exited(process, error),
    );
  }

  /** The process exits by itself. */
  #exited(process: SimProcess, error: unknown): void {
    if (process.state === "dead") return;
    const { facts, trace, world } = this.#options;
    trace.print(`${this.id} ends: ${String(error)}`);
    this.crash(undefined);
    if (error instanceof DamagedLogError && this.flipped) {
      this.state = "lost";
    } else if (isOfTheDisk(error, this.mayFail)) {
      world.after(SUPERVISOR_MS, () => this.start());
    } else {
      const stack = error instanceof Error ? (error.stack ?? error.message) : String(error);
      facts.violated("no manager fails without a fault", `${this.id}: ${stack}`);
    }
  }

  #logger(): Logger {
    const { facts, trace } = this.#options;
    const say = (fields: LogFields, message: string): void => {
      if (message === "the raft membership changed") {
        const { index, membership } = fields as { index: number; membership: Membership };
        facts.membershipChanged(this.id, index, encodeMembership(membership));
        this.#options.onChange(this);
      }
      if (message === "a raft membership change was invalid") {
        facts.violated("changes of the managers fit", `${this.id}: ${String(fields["error"])}`);
      }
      trace.log(this.id, message, fields);
    };
    const logger: Logger = {
      debug: say,
      info: say,
      warn: say,
      error: say,
      child: () => logger,
    };
    return reportingBugs(logger, (bug) => {
      facts.violated("no bug is reported", `${this.id}: ${bug.stack}`);
    });
  }
}

/** Whether the message starts an election, or follows a won one. */
function isOfAnElection(message: Message): boolean {
  const { kind } = message;
  return kind === "vote-request" ? message.phase === "vote" : isFromLeader(message);
}

function isOfTheDisk(error: unknown, mayFail: boolean): boolean {
  // Opened on a full disk: the start is retried, as writes are.
  if (error instanceof StorageFullError || error instanceof TryAgainError) return true;
  if (error instanceof Error && "code" in error && error.code === "ENOSPC") return true;
  return error instanceof StorageFailedError && mayFail;
}
