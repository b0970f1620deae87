/** A Skep cluster on EC2: three managers and any number of workers, over two or three availability zones. */
import {
  Aws,
  BootstraplessSynthesizer,
  CfnCondition,
  CfnOutput,
  Duration,
  Fn,
  RemovalPolicy,
  Stack,
  Token,
  Validations,
} from "aws-cdk-lib";
import { BlockPublicAccess, Bucket, BucketEncryption } from "aws-cdk-lib/aws-s3";
import type { Construct } from "constructs";

import { BACKUP_NAME, REPOSITORY_FOLDER } from "../core/shared-settings.js";
import { groupName, HostGroup } from "./host-group.js";
import { createLoadBalancer } from "./load-balancer.js";
import { createNetwork, type Network, type SubnetChoice, threeZones } from "./network.js";
import { defineParameters, isGiven, type Parameters } from "./parameters.js";
import { createManagerRole, createWorkerRole, parameterPaths } from "./roles.js";

/** There is one manager per zone, so the cluster survives the loss of any zone. */
const MANAGERS = 3;
const BACKUPS_KEPT = 30;
/** Every host can delete files of the repository, and that can be undone for this long. */
const DELETED_KEPT_DAYS = 30;

export class SkepStack extends Stack {
  constructor(scope: Construct, id: string, { subnets }: { readonly subnets: SubnetChoice }) {
    super(scope, id, {
      description: "Skep, a scheduler for containers: three managers and a group of workers",
      // The template has no files apart from itself.
      synthesizer: new BootstraplessSynthesizer(),
    });
    // The type for AMIs would refuse a parameter that has the newest one.
    for (const rule of ["W1030", "W2506"])
      Validations.of(this).acknowledge({
        id: `CloudFormation-Validate::${rule}`,
        reason: "Image may be resolve:ssm:",
      });
    const parameters = defineParameters(this);
    const network = createNetwork(this, parameters, subnets);
    const paths = parameterPaths();
    const backups = createBackupBucket(this);
    const isRestored = isGiven(this, parameters.RestoreBucket);
    const roles = { paths, backups, parameters, isRestored };
    const common = {
      parameters,
      subnets: network.hostSubnets,
      targetGroups: createLoadBalancer(this, network, parameters),
      values: {
        ...userDataValues(parameters),
        JoinParameters: paths.join,
        BackupKey: paths.backupKey,
        BackupBucket: backups.bucketName,
        TrustedProxies: trustedProxies(network),
      },
    };
    const managers = new HostGroup(this, "ManagerGroup", {
      ...common,
      role: "manager",
      instanceType: parameters.ManagerType.valueAsString,
      size: MANAGERS,
      maxSize: MANAGERS + 1,
      minInService: MANAGERS,
      securityGroups: [network.hosts, network.managers],
      instanceRole: createManagerRole(this, roles),
    });
    const workers = new HostGroup(this, "WorkerGroup", {
      ...common,
      role: "worker",
      instanceType: parameters.WorkerType.valueAsString,
      size: parameters.Workers.valueAsNumber,
      maxSize: parameters.MaxWorkers.valueAsNumber,
      minInService: workersInService(this, parameters),
      securityGroups: [network.hosts],
      instanceRole: createWorkerRole(this, roles),
    });
    // Managers are upgraded first, and deleted last: until then they drain the workers.
    workers.group.addResourceDependency(managers.group);
  }

  /** The CDK would use only two zones for a stack that is not bound to an account. */
  override get availabilityZones(): string[] {
    return threeZones();
  }
}

/**
 * A full group cannot start the new host first. Templates cannot subtract, but with batches of one host
 * a minimum of 0 also takes only one out of service.
 */
function workersInService(scope: Construct, { MaxWorkers, Workers }: Parameters): number {
  const isFull = new CfnCondition(scope, "WorkerGroupIsFull", {
    expression: Fn.conditionEquals(Workers.valueAsString, MaxWorkers.valueAsString),
  });
  Validations.of(scope).acknowledge({
    id: "CloudFormation-Validate::W8003",
    reason: "the check compares the defaults of Workers and MaxWorkers",
  });
  return Token.asNumber(Fn.conditionIf(isFull.logicalId, 0, Workers.valueAsNumber));
}

/** The load balancer's addresses change, so routers trust its subnets. */
function trustedProxies({ hasRoutes, publicSubnets }: Network): string {
  return Fn.conditionIf(hasRoutes.logicalId, publicSubnets.ranges.join(" "), "").toString();
}

function createBackupBucket(scope: Construct): Bucket {
  const bucket = new Bucket(scope, "Backups", {
    encryption: BucketEncryption.S3_MANAGED,
    blockPublicAccess: BlockPublicAccess.BLOCK_ALL,
    enforceSSL: true,
    versioned: true,
    lifecycleRules: [
      // Versions expire by number, not by age: the newest ones stay, even if no more are made.
      {
        prefix: BACKUP_NAME,
        noncurrentVersionExpiration: Duration.days(1),
        noncurrentVersionsToRetain: BACKUPS_KEPT,
      },
      {
        prefix: `${REPOSITORY_FOLDER}/`,
        noncurrentVersionExpiration: Duration.days(DELETED_KEPT_DAYS),
        expiredObjectDeleteMarker: true,
      },
    ],
    removalPolicy: RemovalPolicy.RETAIN,
  });
  new CfnOutput(scope, "BackupBucket", { value: bucket.bucketName });
  return bucket;
}

function userDataValues(parameters: Parameters): Record<string, string> {
  const { Generation, PackageBucket, PackageKey, PackageSha256, RestoreBucket } = parameters;
  return {
    Generation: Generation.valueAsString,
    Package: `s3://${PackageBucket.valueAsString}/${PackageKey.valueAsString}`,
    PackageSha256: PackageSha256.valueAsString,
    RestoreBucket: RestoreBucket.valueAsString,
    AutoScalingGroups: `${groupName("manager")}, ${groupName("worker")}`,
    EcrRegistries: `${Aws.ACCOUNT_ID}.dkr.ecr.${Aws.REGION}.${Aws.URL_SUFFIX}`,
    SessionAgent: `https://s3.${Aws.REGION}.${Aws.URL_SUFFIX}/amazon-ssm-${Aws.REGION}/latest`,
  };
}
