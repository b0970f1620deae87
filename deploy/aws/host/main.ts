#!/usr/bin/env node
/** Entry point of `skep-aws`: what a host on EC2 does with AWS. Manual: docs/guides/aws.md. */
import { text } from "node:stream/consumers";

import { Argument, Command, Option } from "commander";

import { LATER_HOSTS } from "../../../cli/commands/swarm/confirm-restore.js";
import { missingImagesAdvice } from "../../../cli/images/missing-images.js";
import { allowDistantHosts } from "../../../shared/connect-attempts.js";
import { ClusterError, FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { NODE_ROLES } from "../../../shared/model/node.js";
import { pinoLogger } from "../../../shared/ports/pino-logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import { SKEP_VERSION } from "../../../shared/skep-version.js";
import { type AwsAccess, awsAccess } from "./aws-access.js";
import { BackupKeys } from "./backup-keys.js";
import type { Backups, RestoreChoice } from "./backups.js";
import { Cluster } from "./cluster.js";
import { InstanceMetadata } from "./instance-metadata.js";
import { JoinParameters } from "./join-parameters.js";
import { ParameterStore } from "./parameter-store.js";
import { DEFAULT_SETTINGS_PATH, readSettings, type Settings } from "./settings.js";

// Clients for AWS are large, and a host that waits for its cluster starts `join` every few seconds: it
// loads only Parameter Store.

interface Host {
  readonly settings: Settings;
  readonly access: AwsAccess;
  readonly cluster: Cluster;
  readonly parameters: ParameterStore;
  readonly instanceId: string;
}

allowDistantHosts();

const stopping = new AbortController();
for (const signal of ["SIGTERM", "SIGINT"] as const) {
  process.once(signal, () => {
    stopping.abort(new FailedPreconditionError(`ended by ${signal}`));
  });
}

const program = new Command("skep-aws")
  .description("Connects a host of a Skep cluster on EC2 with AWS.")
  .version(`skep-aws ${SKEP_VERSION}`)
  .option("--config <path>", "settings", DEFAULT_SETTINGS_PATH);
program
  .command("run")
  .description("on managers: drain and replace hosts, renew ECR logins, back up")
  .action(run);
program
  .command("ready")
  .description(
    "wait until this host is in the cluster, then report it to the stack of the settings",
  )
  .addOption(new Option("--role <role>").choices(NODE_ROLES).default("worker"))
  .action(reportReady);
program.command("backup").description("back up the cluster to S3 now").action(backUp);
program
  .command("restore")
  .description("restore the cluster from S3, with this host as its only manager")
  .option("--bucket <name>", "default: that of the settings")
  .option("--list", "only list the backups in the repository")
  .addOption(new Option("--id <id>", "an earlier backup in the repository").conflicts("versionId"))
  .option("--version-id <id>", "an earlier version of the file skep.backup")
  .option("--skip-images", "do not restore the cluster's images")
  .action(restore);
program
  .command("join")
  .description("for skepd: --join-from 'exec:skep-aws join'")
  .addArgument(new Argument("<request>").choices(["read", "write", "claim"]))
  .argument("<role or id>")
  .action(join);

void program.parseAsync().catch((error: unknown) => {
  // Errors of AWS name the request that was refused, and why.
  if (!(error instanceof ClusterError || isFromAws(error))) throw error;
  console.error(`skep-aws: ${error.message}`);
  process.exitCode = 1;
});

async function run(): Promise<void> {
  const { InstanceGroups } = await import("./instance-groups.js");
  const { LeaderDuties } = await import("./leader-duties.js");
  const host = await openHost();
  const backups = await backupsOf(host);
  const duties = new LeaderDuties({
    ...host,
    groups: new InstanceGroups(host.access, host.settings.autoScalingGroups),
    ...(backups === undefined ? {} : { backups }),
    trustedProxies: process.env["SKEP_TRUSTED_PROXIES"]?.match(/[^\s,]+/g) ?? [],
    clock: systemClock,
    logger: pinoLogger("info"),
  });
  await duties.run(stopping.signal);
}

async function reportReady({ role }: { readonly role: "worker" | "manager" }): Promise<void> {
  const { signalStack, waitUntilReady } = await import("./stack-signal.js");
  const settings = await readSettings(configPath());
  const cluster = new Cluster(process.env, stopping.signal);
  await waitUntilReady({ cluster, role, clock: systemClock }, stopping.signal);
  // Only the user-data of release 0.2.0 names a stack. For others a failed call to AWS must not count
  // as a failed installation.
  const { stack, stackResource } = settings;
  if (stack === undefined || stackResource === undefined) return;
  const { access, instanceId } = await openHost();
  await signalStack({ stack, stackResource }, access, instanceId);
}

async function backUp(): Promise<void> {
  const host = await openHost();
  const { backupBucket } = host.settings;
  const backups = await backupsOf(host);
  if (backups === undefined || backupBucket === undefined)
    throw new FailedPreconditionError("the settings name no backup-bucket");
  console.log(`Backed up to ${await backups.create(backupBucket)}.`);
}

async function restore(flags: RestoreChoice & { readonly list?: boolean }): Promise<void> {
  const host = await openHost();
  const bucket = flags.bucket ?? host.settings.backupBucket;
  const backups = await backupsOf(host);
  if (backups === undefined || bucket === undefined)
    throw new FailedPreconditionError("the settings name no backup-bucket and backup-key");
  if (flags.list === true) {
    for (const { ID, Time } of await backups.list(flags.bucket)) console.log(ID.slice(0, 8), Time);
    return;
  }
  console.log(LATER_HOSTS);
  const { Backup, MissingImages = [] } = await backups.restore(bucket, flags);
  console.log("Restored: this host is the only manager. The others join it by themselves.");
  const advice = missingImagesAdvice(MissingImages);
  if (advice !== undefined) console.log(advice);
  if (Backup !== undefined)
    console.log(
      `The state is that of ${Backup.Time}. 'skep backup ls' shows the volumes' backups.`,
    );
}

async function join(request: "read" | "write" | "claim", argument: string): Promise<void> {
  const host = await openHost();
  const { access, cluster, instanceId, parameters, settings } = host;
  const source = new JoinParameters({
    parameters,
    path: settings.joinParameters,
    listFleet: async () => {
      const { InstanceGroups } = await import("./instance-groups.js");
      return await new InstanceGroups(access, settings.autoScalingGroups).list();
    },
    wallMs: () => systemClock.wallMs(),
  });
  if (request === "read") process.stdout.write((await source.read(argument)) ?? "");
  if (request === "write") await source.write(argument, await text(process.stdin));
  if (request !== "claim") return;
  const founder = await source.claim({ id: argument, instanceId });
  const { restoreBucket } = settings;
  // The host that may create the cluster restores it instead. skepd then finds itself in a cluster,
  // and claims once more before it publishes that.
  const restores = founder === argument && restoreBucket !== undefined;
  if (restores && (await cluster.state()) === "outside")
    await (await backupsOf(host))?.restore(restoreBucket, { bucket: restoreBucket });
  else console.log(founder);
}

function configPath(): string {
  return program.opts<{ readonly config: string }>().config;
}

async function openHost(): Promise<Host> {
  const settings = await readSettings(configPath());
  const metadata = new InstanceMetadata(settings.metadataEndpoint);
  const access = await awsAccess(settings, metadata);
  return {
    settings,
    access,
    cluster: new Cluster(process.env, stopping.signal),
    parameters: new ParameterStore(access),
    instanceId: await metadata.instanceId(),
  };
}

async function backupsOf(host: Host): Promise<Backups | undefined> {
  const { backupKey } = host.settings;
  if (backupKey === undefined) return undefined;
  const { Backups } = await import("./backups.js");
  const keys = new BackupKeys(host.parameters, backupKey);
  return new Backups({ ...host, keys, clock: systemClock, random: systemRandom() });
}

function isFromAws(error: unknown): error is Error {
  return error instanceof Error && "$metadata" in error;
}
