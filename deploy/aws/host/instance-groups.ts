/** The Auto Scaling groups with the hosts of the cluster. */
import {
  AutoScalingClient,
  type AutoScalingGroup,
  CompleteLifecycleActionCommand,
  DescribeAutoScalingGroupsCommand,
  type Instance as GroupMember,
  RecordLifecycleActionHeartbeatCommand,
  SetInstanceHealthCommand,
} from "@aws-sdk/client-auto-scaling";

import { DRAIN_HOOK } from "../core/shared-settings.js";
import type { AwsAccess } from "./aws-access.js";
import type { Fleet, Instance } from "./core/situation.js";

export class InstanceGroups {
  readonly #client: AutoScalingClient;
  readonly #names: readonly string[];

  constructor(access: AwsAccess, names: readonly string[]) {
    this.#client = new AutoScalingClient(access);
    this.#names = names;
  }

  async list(): Promise<Fleet> {
    // Without names, AWS lists all groups of the account.
    if (this.#names.length === 0) return { instances: [], isComplete: false };
    const request = new DescribeAutoScalingGroupsCommand({
      AutoScalingGroupNames: [...this.#names],
    });
    const { AutoScalingGroups: groups = [] } = await this.#client.send(request);
    return {
      instances: groups.flatMap(instancesOf),
      isComplete: groups.length === this.#names.length,
    };
  }

  /** Ends the wait of the lifecycle hook. */
  async terminate(instance: Instance): Promise<void> {
    const request = { ...drainOf(instance), LifecycleActionResult: "CONTINUE" };
    await this.#client.send(new CompleteLifecycleActionCommand(request));
  }

  /** Only a group that retains instances keeps this one. Any other group terminates it. */
  async retain(instance: Instance): Promise<void> {
    const request = { ...drainOf(instance), LifecycleActionResult: "ABANDON" };
    await this.#client.send(new CompleteLifecycleActionCommand(request));
  }

  /** Restarts the timeout of the lifecycle hook. */
  async hold(instance: Instance): Promise<void> {
    await this.#client.send(new RecordLifecycleActionHeartbeatCommand(drainOf(instance)));
  }

  /** Marks the instance as unhealthy, so that its group terminates it and starts another one. */
  async replace({ id }: Instance): Promise<void> {
    const request = { InstanceId: id, HealthStatus: "Unhealthy" };
    await this.#client.send(new SetInstanceHealthCommand(request));
  }
}

function drainOf({ group, id }: Instance) {
  return { AutoScalingGroupName: group.name, InstanceId: id, LifecycleHookName: DRAIN_HOOK };
}

function instancesOf(described: AutoScalingGroup): readonly Instance[] {
  const { AutoScalingGroupName: name = "", DesiredCapacity: size = 0, Instances = [] } = described;
  const onAbandon = described.InstanceLifecyclePolicy?.RetentionTriggers?.TerminateHookAbandon;
  const group = { name, size, retains: onAbandon === "retain" };
  return Instances.map((member) => ({
    id: member.InstanceId ?? "",
    group,
    state: stateOf(member),
    isCurrent: member.LaunchTemplate?.Version === described.LaunchTemplate?.Version,
  }));
}

function stateOf({ HealthStatus, LifecycleState: state }: GroupMember): Instance["state"] {
  if (state === "Terminating:Wait") return "leaving";
  if (state === "Terminating:Retained") return "retained";
  return state === "InService" && HealthStatus !== "Unhealthy" ? "in-service" : "other";
}
