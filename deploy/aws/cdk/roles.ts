/** The instance roles: what hosts may do with AWS. */
import { Aws, type CfnCondition, Fn } from "aws-cdk-lib";
import { PolicyDocument, PolicyStatement, Role, ServicePrincipal } from "aws-cdk-lib/aws-iam";
import type { IBucket } from "aws-cdk-lib/aws-s3";
import type { Construct } from "constructs";

import { BACKUP_NAME, REPOSITORY_FOLDER } from "../core/shared-settings.js";
import { groupName } from "./host-group.js";
import type { Parameters } from "./parameters.js";

/** Paths in Parameter Store. */
export interface ParameterPaths {
  /** This path belongs to one stack: a new one of the same name must not find the former cluster. */
  readonly join: string;
  /** A later stack of the same name has this path too, so that it can restore the backups. */
  readonly backupKey: string;
}

export function parameterPaths(): ParameterPaths {
  const cluster = `/skep/${Aws.STACK_NAME}`;
  // arn:aws:cloudformation:REGION:ACCOUNT:stack/NAME/ID
  const stackId = Fn.select(2, Fn.split("/", Aws.STACK_ID));
  return { join: `${cluster}/${stackId}`, backupKey: `${cluster}/backup-key` };
}

export interface RoleOptions {
  readonly paths: ParameterPaths;
  readonly backups: IBucket;
  readonly parameters: Parameters;
  /** Whether the stack starts from the bucket of an earlier one. */
  readonly isRestored: CfnCondition;
}

export function createWorkerRole(scope: Construct, options: RoleOptions): Role {
  const { parameters, paths } = options;
  return createRole(scope, "WorkerRole", [
    allow(["s3:GetObject"], packageArns(parameters)),
    allow(["autoscaling:CompleteLifecycleAction"], [groupArn(groupName("worker"))]),
    // Workers cannot read the token for managers, which gives control of the cluster.
    allow(["ssm:GetParameter"], [parameterArn(`${paths.join}/worker`)]),
    ...repositoryAccess(options),
  ]);
}

export function createManagerRole(scope: Construct, options: RoleOptions): Role {
  const { backups, parameters, paths } = options;
  const earlierBackup = inEarlierBucket(options, `/${BACKUP_NAME}`);
  const care = ["CompleteLifecycleAction", "RecordLifecycleActionHeartbeat", "SetInstanceHealth"];
  const pull = ["BatchCheckLayerAvailability", "BatchGetImage", "GetDownloadUrlForLayer"];
  return createRole(scope, "ManagerRole", [
    allow(
      ["ssm:GetParameter", "ssm:PutParameter"],
      [parameterArn(`${paths.join}/*`), parameterArn(paths.backupKey)],
    ),
    allow(["autoscaling:DescribeAutoScalingGroups", "ecr:GetAuthorizationToken"], ["*"]),
    allow(
      care.map((action) => `autoscaling:${action}`),
      [groupArn(groupName("manager")), groupArn(groupName("worker"))],
    ),
    allow(
      pull.map((action) => `ecr:${action}`),
      [ownArn("ecr", "repository/*")],
    ),
    allow(["s3:GetObject"], [...packageArns(parameters), earlierBackup]),
    allow(
      ["s3:GetObject", "s3:GetObjectVersion", "s3:PutObject"],
      [backups.arnForObjects(BACKUP_NAME)],
    ),
    ...repositoryAccess(options),
  ]);
}

/** restic runs on the host of a volume. No host can delete the former versions that the bucket keeps. */
function repositoryAccess(options: RoleOptions): PolicyStatement[] {
  const inBoth = (path: string): string[] => [
    options.backups.bucketArn + path,
    inEarlierBucket(options, path),
  ];
  return [
    allow(["s3:DeleteObject", "s3:GetObject", "s3:PutObject"], inBoth(`/${REPOSITORY_FOLDER}/*`)),
    allow(["s3:ListBucket"], inBoth("")),
  ];
}

function inEarlierBucket({ isRestored, parameters }: RoleOptions, path: string): string {
  const arn = `arn:${Aws.PARTITION}:s3:::${parameters.RestoreBucket.valueAsString}${path}`;
  return Fn.conditionIf(isRestored.logicalId, arn, Aws.NO_VALUE).toString();
}

function createRole(scope: Construct, id: string, statements: readonly PolicyStatement[]): Role {
  // AWS' own policy for Session Manager would let every host read all parameters of the account.
  const channels = ["CreateControlChannel", "CreateDataChannel"];
  const session = [...channels, "OpenControlChannel", "OpenDataChannel"];
  const common = [
    allow(
      ["ssm:UpdateInstanceInformation", ...session.map((name) => `ssmmessages:${name}`)],
      ["*"],
    ),
    allow(["cloudformation:SignalResource"], [Aws.STACK_ID]),
  ];
  return new Role(scope, id, {
    assumedBy: new ServicePrincipal("ec2.amazonaws.com"),
    inlinePolicies: { Skep: new PolicyDocument({ statements: [...common, ...statements] }) },
  });
}

function allow(actions: string[], resources: string[]): PolicyStatement {
  return new PolicyStatement({ actions, resources });
}

/**
 * An update changes the roles first. Until it reaches a group, and when it is rolled back, new hosts
 * still install the former package.
 */
function packageArns({ PackageBucket, PackageKey }: Parameters): string[] {
  return [PackageKey.valueAsString, "*.deb"].map((key) =>
    objectArn(PackageBucket.valueAsString, key),
  );
}

function groupArn(name: string): string {
  return ownArn("autoscaling", `autoScalingGroup:*:autoScalingGroupName/${name}`);
}

function objectArn(bucket: string, key: string): string {
  return `arn:${Aws.PARTITION}:s3:::${bucket}/${key}`;
}

function parameterArn(path: string): string {
  return ownArn("ssm", `parameter${path}`);
}

function ownArn(service: string, resource: string): string {
  return `arn:${Aws.PARTITION}:${service}:${Aws.REGION}:${Aws.ACCOUNT_ID}:${resource}`;
}
