/** The process that renews the leases of a simulated primary, and the gates in its kernel. Both outlive `skepd`. */
import { within } from "../../../../shared/async/time-limit.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import {
  NO_GRANTS,
  type RenewRequest,
  type RenewResponse,
} from "../../../../shared/model/standby/renewal.js";
import type { RenewalPlan } from "../../../../worker/volumes/fence/core/gates.js";
import type { Renewer } from "../../../../worker/volumes/fence/host-fence.js";
import {
  type AskGrantor,
  type GateKernel,
  LeaseRenewer,
} from "../../../../worker/volumes/fence/renewer/lease-renewer.js";
import { MemoryGates } from "../../../standbys/memory-gates.js";
import { callPeer, type Peer } from "../../cluster/peer-calls.js";
import { ProcessClock } from "../../cluster/process-clock.js";
import type { SimWorker } from "../../cluster/sim-worker.js";
import type { World } from "../world.js";

/** These two are as in `renewer-process.ts` and `grantor-clients.ts`. */
const ANSWER_LIMIT_MS = 2_000;
const CALL_TIMEOUT_MS = 2_000;
const START_MS = 300;
/** `nft` is in the process's group, so it is paused and killed with it. */
const NFT_MS = 5;

interface Running {
  readonly process: ProcessClock;
  readonly renewer: Promise<LeaseRenewer>;
}

export class SimRenewer {
  gates: MemoryGates;
  readonly #world: World;
  readonly #worker: SimWorker;
  #running: Running | undefined;

  constructor(world: World, worker: SimWorker) {
    this.#world = world;
    this.#worker = worker;
    this.gates = this.#newGates();
  }

  get process(): ProcessClock | undefined {
    return this.#running?.process;
  }

  /** What one run of `skepd` can do with it. */
  controlledBy(daemon: ProcessClock): Renewer {
    return {
      apply: (plan) => this.#apply(daemon, plan),
      remove: () => {
        this.kill();
        return this.gates.write([]);
      },
    };
  }

  kill(): void {
    this.#running?.process.kill();
    this.#running = undefined;
  }

  losePower(): void {
    this.kill();
    this.gates = this.#newGates();
  }

  #newGates(): MemoryGates {
    const gates = new MemoryGates(this.#worker.clock);
    gates.onChange = () => this.#world.events.emit("gatesChanged");
    return gates;
  }

  async #apply(daemon: ProcessClock, plan: RenewalPlan): Promise<readonly string[]> {
    for (;;) {
      const { process, renewer } = (this.#running ??= this.#start());
      const answer = new Promise<readonly string[] | undefined>((resolve) => {
        const timer = daemon.after(ANSWER_LIMIT_MS, () =>
          daemon.after(START_MS, () => resolve(undefined)),
        );
        const apply = async (): Promise<void> => {
          const granted = await (await renewer).apply(plan);
          timer.cancel();
          daemon.enter(() => resolve(granted));
        };
        process.enter(() => void apply());
      });
      const granted = await answer;
      if (granted !== undefined) return granted;
      this.kill();
    }
  }

  #start(): Running {
    const { failures, logger, random } = this.#world.cluster;
    const { gates } = this;
    const process = new ProcessClock(this.#worker.clock, random);
    const kernel: GateKernel = {
      uptimeMs: () => gates.uptimeMs(),
      readTickets: () => gates.readTickets(),
      write: async (...change) => {
        await process.wait(NFT_MS);
        await gates.write(...change);
      },
    };
    const ask = this.#askFrom({ host: this.#worker.name, process });
    const open = async (): Promise<LeaseRenewer> => {
      await process.wait(START_MS);
      const renewer = await LeaseRenewer.open({ kernel, ask, clock: process, logger });
      renewer.run(new AbortController().signal).catch((error: unknown) => failures.push(error));
      return renewer;
    };
    return { process, renewer: open() };
  }

  #askFrom(from: Peer): AskGrantor {
    const world = this.#world;
    return async ({ address, standbyId }, renewal, until) => {
      const context = { clock: from.process, signal: until };
      const response = await within(context, CALL_TIMEOUT_MS, "the renewal", ({ signal }) => {
        const request = { from, nodeId: this.#worker.nodeId, renewal, signal };
        return standbyId === undefined
          ? askManager(world, address, request)
          : askStandby(world, standbyId, request);
      });
      if (response.grantedIds.length > 0) world.events.emit("granted", from.host);
      return response;
    };
  }
}

interface Request {
  readonly from: Peer;
  readonly nodeId: NodeId;
  readonly renewal: RenewRequest;
  readonly signal: AbortSignal;
}

function askStandby(world: World, standbyId: NodeId, request: Request): Promise<RenewResponse> {
  const { name, standby, worker } = world.hostOf(standbyId);
  return callPeer(world.cluster, {
    ...request,
    to: name,
    listener: () => worker.process,
    answer: () => standby!.daemon.grantor.renew(request.nodeId, request.renewal),
  });
}

/** A follower forwards the request to the leader. */
function askManager(world: World, host: string, request: Request): Promise<RenewResponse> {
  const { cluster, grantors } = world;
  const manager = cluster.managers.find((one) => one.host === host)!;
  return callPeer(cluster, {
    ...request,
    to: host,
    listener: () => manager.process,
    answer: (there) => {
      if (manager.leads)
        return grantors.get(host)?.renew(request.nodeId, request.renewal) ?? NO_GRANTS;
      const leader = cluster.leader?.host ?? host;
      return leader === host ? NO_GRANTS : askManager(world, leader, { ...request, from: there });
    },
  });
}
