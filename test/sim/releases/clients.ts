/** The clients of the simulated stack. They make the writes of the API's routes, and repeat any whose answer is missing. */
import { putUpload } from "../../../manager/features/stacks/releases/deployment-parts.js";
import {
  beginDeployment,
  type Deployer,
  endDeployment,
  leaseOf,
} from "../../../manager/features/stacks/releases/deployments.js";
import { startDeployment } from "../../../manager/features/stacks/releases/start-deployment.js";
import { requestCancellation } from "../../../manager/leader/operations/operation-records.js";
import type { Transaction } from "../../../manager/store/store-access.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { OperationUser } from "../../../shared/docker-api/operation.js";
import type { DeploymentBegin, ReleaseSource } from "../../../shared/docker-api/release.js";
import { ClusterError, FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { serviceName } from "../../../shared/model/service.js";
import type { CheckContext } from "../whole/check-context.js";
import { STACK, uploadOf, type Version, wantedRelease } from "./versions.js";

/** Without these, a client vanishes once the leader has accepted its command. */
export interface ClientFate {
  readonly vanishesBeforeStart?: boolean;
  readonly cancelsAfterMs?: number;
}

/** It is longer than any outage from which a host returns. */
const TIMEOUT_MS = 2 * MINUTE_MS;
const ANSWER_LIMIT_MS = 3 * SECOND_MS;
const USER: OperationUser = { User: "ci", Role: "operator", Address: "192.0.2.1", Agent: "skep" };
const ADMIN: OperationUser = { ...USER, Role: "admin" };

export class Clients {
  /** The version of each deployment, by its id. */
  readonly versions = new Map<string, Version>();
  readonly running = new Set<string>();
  readonly #context: CheckContext;
  readonly #timeoutMs: number;
  #count = 0;

  constructor(context: CheckContext, timeoutMs = TIMEOUT_MS) {
    this.#context = context;
    this.#timeoutMs = timeoutMs;
  }

  /** @returns the id of the operation */
  deploy(version: Version, fate: ClientFate = {}): string {
    const id = `deploy-${++this.#count}`;
    this.versions.set(id, version);
    this.#context.log(`${id}: ${JSON.stringify({ ...version, ...fate })}`);
    void this.#run(id, async (operator) => {
      const deployer = version.directory === undefined ? operator : { ...operator, by: ADMIN };
      await this.#acquire(deployer, { Source: sourceOf(version) });
      await this.write((tx) => putUpload(tx, leaseOf(tx.view, deployer).key, uploadOf(version)));
      if (fate.vanishesBeforeStart === true) return;
      const start = { Wanted: wantedRelease(version), TimeoutMs: this.#timeoutMs };
      await this.write((tx) => startDeployment(tx, deployer, start));
      if (fate.cancelsAfterMs === undefined) return;
      await this.#sleep(fate.cancelsAfterMs);
      await this.write((tx) => requestCancellation(tx, id));
    });
    return id;
  }

  rollBack(to?: number): void {
    const Rollback = to === undefined ? {} : { To: to };
    void this.#run(`rollback-${++this.#count}`, async (deployer) => {
      await this.#acquire(deployer, { Rollback });
      await this.write((tx) =>
        startDeployment(tx, deployer, { Rollback, TimeoutMs: this.#timeoutMs }),
      );
    });
  }

  async #run(id: string, command: (deployer: Deployer) => Promise<void>): Promise<void> {
    const deployer = { stack: STACK, id, by: USER };
    this.running.add(id);
    try {
      await command(deployer);
    } catch (error) {
      if (!(error instanceof ClusterError)) this.#context.cluster.failures.push(error);
      this.#context.log(`${id} is refused: ${String(error)}`);
      await this.write((tx) => endDeployment(tx, deployer, { Outcome: "refused" }));
    }
    this.running.delete(id);
  }

  async #acquire(deployer: Deployer, begin: DeploymentBegin): Promise<void> {
    const request = { ...begin, OnlyPrepares: true };
    while (!(await this.write((tx) => beginDeployment(tx, deployer, request).IsGranted)))
      await this.#sleep(SECOND_MS);
  }

  /** @throws FailedPreconditionError */
  async write<T>(write: (tx: Transaction) => T): Promise<T> {
    for (;;) {
      try {
        const written = this.#context.cluster.consensus.update((tx) => ({ value: write(tx) }));
        const answer = await Promise.race([written, this.#sleep(ANSWER_LIMIT_MS)]);
        if (answer !== undefined) return answer.value;
      } catch (error) {
        if (error instanceof FailedPreconditionError || !(error instanceof ClusterError))
          throw error;
        await this.#sleep(SECOND_MS);
      }
    }
  }

  #sleep(ms: number): Promise<undefined> {
    return new Promise(
      (resolve) => void this.#context.cluster.clock.after(ms, () => resolve(undefined)),
    );
  }
}

function sourceOf(version: Version): ReleaseSource {
  const services = wantedRelease(version).Services.map(({ DependsOn, Spec }) => ({
    Name: serviceName(Spec),
    DependsOn: DependsOn.map(({ Condition, Name, Restarts }) => ({ Name, Condition, Restarts })),
  }));
  return { Dialect: "compose", Files: ["compose.yaml"], Profiles: [], Services: services };
}
