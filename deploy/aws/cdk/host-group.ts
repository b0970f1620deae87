/** A group of equal hosts over all zones, which is updated one host at a time. */
import { readFileSync } from "node:fs";

import { Aws, Duration, Fn } from "aws-cdk-lib";
import { CfnAutoScalingGroup } from "aws-cdk-lib/aws-autoscaling";
import { CfnLaunchTemplate, type SecurityGroup } from "aws-cdk-lib/aws-ec2";
import { CfnInstanceProfile, type Role } from "aws-cdk-lib/aws-iam";
import { Construct } from "constructs";

import { DRAIN_HOOK, HOOK_TIMEOUT_MINUTES, START_LIMIT_MINUTES } from "../core/shared-settings.js";
import type { Subnets } from "./network.js";
import type { Parameters } from "./parameters.js";

const USER_DATA = new URL("../user-data.yaml", import.meta.url);
const START_LIMIT = Duration.minutes(START_LIMIT_MINUTES);
/** The user-data completes the hook of this name. */
const LAUNCH_HOOK = "launch";
/** Otherwise EC2 Auto Scaling could replace hosts on its own during an update. */
const SUSPENDED = ["HealthCheck", "ReplaceUnhealthy", "AZRebalance", "AlarmNotification"];

export interface HostGroupProps {
  readonly parameters: Parameters;
  readonly role: "manager" | "worker";
  readonly instanceType: string;
  readonly size: number;
  readonly maxSize: number;
  /** The hosts that stay in service during an update. CloudFormation requires less than `maxSize`. */
  readonly minInService: number;
  readonly subnets: Subnets;
  readonly securityGroups: readonly SecurityGroup[];
  readonly instanceRole: Role;
  readonly targetGroups: string[];
  /** Values for the user-data. */
  readonly values: Readonly<Record<string, string>>;
}

export class HostGroup extends Construct {
  readonly group: CfnAutoScalingGroup;

  constructor(scope: Construct, id: string, props: HostGroupProps) {
    super(scope, id);
    const { maxSize, minInService, role, size, subnets, targetGroups } = props;
    const template = this.#createLaunchTemplate(props);
    this.group = new CfnAutoScalingGroup(this, "Group", {
      // The launch template needs the name, and cannot refer to a group that needs the template.
      autoScalingGroupName: groupName(role),
      launchTemplate: {
        launchTemplateId: template.ref,
        version: template.attrLatestVersionNumber,
      },
      minSize: String(size),
      maxSize: String(maxSize),
      vpcZoneIdentifier: subnets.ids,
      targetGroupArns: targetGroups,
      // The leader abandons the termination of an instance whose volumes it cannot move.
      instanceLifecyclePolicy: { retentionTriggers: { terminateHookAbandon: "retain" } },
      lifecycleHookSpecificationList: [
        {
          lifecycleHookName: LAUNCH_HOOK,
          lifecycleTransition: "autoscaling:EC2_INSTANCE_LAUNCHING",
          heartbeatTimeout: START_LIMIT.toSeconds(),
          defaultResult: "ABANDON",
        },
        {
          lifecycleHookName: DRAIN_HOOK,
          lifecycleTransition: "autoscaling:EC2_INSTANCE_TERMINATING",
          heartbeatTimeout: Duration.minutes(HOOK_TIMEOUT_MINUTES).toSeconds(),
          // Without a leader nothing completes this hook, and the stack must still be deletable.
          defaultResult: "CONTINUE",
        },
      ],
    });
    // A host installs packages as soon as it starts.
    this.group.node.addDependency(subnets.routes);
    this.group.overrideLogicalId(groupId(role));
    this.group.cfnOptions.creationPolicy = {
      resourceSignal: { count: size, timeout: START_LIMIT.toIsoString() },
    };
    this.group.cfnOptions.updatePolicy = {
      autoScalingRollingUpdate: {
        maxBatchSize: 1,
        minInstancesInService: minInService,
        pauseTime: START_LIMIT.toIsoString(),
        waitOnResourceSignals: true,
        suspendProcesses: SUSPENDED,
      },
    };
  }

  #createLaunchTemplate(props: HostGroupProps): CfnLaunchTemplate {
    const { instanceRole, instanceType, parameters, role, securityGroups } = props;
    const profile = new CfnInstanceProfile(this, "Profile", { roles: [instanceRole.roleName] });
    const tags = [{ key: "Name", value: `${Aws.STACK_NAME}-${role}` }];
    return new CfnLaunchTemplate(this, "Template", {
      launchTemplateData: {
        imageId: parameters.Image.valueAsString,
        instanceType,
        iamInstanceProfile: { arn: profile.attrArn },
        securityGroupIds: securityGroups.map(({ securityGroupId }) => securityGroupId),
        // With a limit of one hop, containers that have a network of their own cannot get the
        // credentials of the host.
        metadataOptions: {
          httpEndpoint: "enabled",
          httpTokens: "required",
          httpPutResponseHopLimit: 1,
        },
        blockDeviceMappings: [
          {
            deviceName: parameters.RootDevice.valueAsString,
            ebs: {
              encrypted: true,
              volumeType: "gp3",
              volumeSize: parameters.VolumeSize.valueAsNumber,
              deleteOnTermination: true,
            },
          },
        ],
        tagSpecifications: ["instance", "volume"].map((resourceType) => ({ resourceType, tags })),
        userData: Fn.base64(Fn.sub(readFileSync(USER_DATA, "utf8"), valuesFor(props))),
      },
    });
  }
}

function valuesFor({ role, values }: HostGroupProps): Record<string, string> {
  const stack = { Stack: Aws.STACK_NAME, StackResource: groupId(role) };
  return { ...values, ...stack, Role: role, LaunchGroup: groupName(role) };
}

function groupId(role: HostGroupProps["role"]): string {
  return role === "manager" ? "Managers" : "WorkerGroup";
}

export function groupName(role: HostGroupProps["role"]): string {
  return `${Aws.STACK_NAME}-${role}s`;
}
