/** Reports to CloudFormation that this host is ready: a stack waits for it, and rolls back without it. */
import { CloudFormationClient, SignalResourceCommand } from "@aws-sdk/client-cloudformation";

import type { Clock } from "../../../shared/ports/clock.js";
import type { AwsAccess } from "./aws-access.js";
import type { Cluster } from "./cluster.js";
import type { Settings } from "./settings.js";

const PERIOD_MS = 1_000;

export interface ReadinessOptions {
  readonly cluster: Pick<Cluster, "state">;
  readonly role: "worker" | "manager";
  readonly clock: Clock;
}

/** Resolves once this host is in the cluster, and a manager has a vote. */
export async function waitUntilReady(
  { clock, cluster, role }: ReadinessOptions,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    // skepd may not run yet.
    const state = await cluster.state().catch(() => "outside");
    if (state === "manager" || state === role) return;
    await clock.sleep(PERIOD_MS, signal);
  }
}

export async function signalStack(
  { stack, stackResource }: Required<Pick<Settings, "stack" | "stackResource">>,
  access: AwsAccess,
  instanceId: string,
): Promise<void> {
  const request = { StackName: stack, LogicalResourceId: stackResource, UniqueId: instanceId };
  const client = new CloudFormationClient(access);
  try {
    await client.send(new SignalResourceCommand({ ...request, Status: "SUCCESS" }));
  } catch (error) {
    // The group has started this host by itself, and the stack waits for nothing. The error has no
    // code of its own.
    if (!(error instanceof Error && error.message.includes("cannot be signaled"))) throw error;
  }
}
