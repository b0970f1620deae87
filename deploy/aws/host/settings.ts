/**
 * `/etc/skep/aws.yaml`: which resources of AWS belong to the cluster of this host, and where AWS is
 * reached. The user-data of the instance writes it.
 */
import { readFile } from "node:fs/promises";

import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { problem, readFields } from "../../../shared/yaml-fields.js";

export const DEFAULT_SETTINGS_PATH = "/etc/skep/aws.yaml";

export interface Settings {
  /** Path in Parameter Store below which hosts find how to join, such as `/skep/shop/1`. */
  readonly joinParameters: string;
  /** Parameter with the key of the backups. */
  readonly backupKey?: string;
  /** The bucket for backups. If it is absent, no backups are made. */
  readonly backupBucket?: string;
  /** Bucket with a backup from which a new cluster starts. */
  readonly restoreBucket?: string;
  /** Environment variables for restic, each as `NAME=VALUE`. */
  readonly backupVariables?: readonly string[];
  /** Auto Scaling groups with the hosts of the cluster. */
  readonly autoScalingGroups: readonly string[];
  /** Hosts of ECR, to which the cluster stays logged in. */
  readonly ecrRegistries: readonly string[];
  /** Stack and logical id of the group that waits until this host is ready. */
  readonly stack?: string;
  readonly stackResource?: string;
  readonly metadataEndpoint: string;
  /** The endpoint of all services. The default is AWS's own addresses in the instance's region. */
  readonly awsEndpoint?: string;
}

/** The link-local address on every instance. */
const DEFAULT_METADATA_ENDPOINT = "http://169.254.169.254";

const TEXTS = {
  "join-parameters": "joinParameters",
  "backup-key": "backupKey",
  "backup-bucket": "backupBucket",
  "restore-bucket": "restoreBucket",
  stack: "stack",
  "stack-resource": "stackResource",
  "metadata-endpoint": "metadataEndpoint",
  "aws-endpoint": "awsEndpoint",
} as const;
const LISTS = {
  "auto-scaling-groups": "autoScalingGroups",
  "backup-variables": "backupVariables",
  "ecr-registries": "ecrRegistries",
} as const;
const ENDPOINTS = ["metadata-endpoint", "aws-endpoint"];

/** @throws InvalidArgumentError with the file and line of a mistake */
export async function readSettings(path: string): Promise<Settings> {
  const bytes = await readFile(path).catch((cause: unknown) => {
    throw new InvalidArgumentError(`${path}: ${(cause as Error).message}`, { cause });
  });
  return parseSettings(bytes, path);
}

/** @param path is only used in messages. */
export function parseSettings(bytes: Uint8Array, path: string): Settings {
  const texts = new Map<string, string>();
  const lists = new Map<string, readonly string[]>();
  for (const { key, line, value } of readFields(bytes, path, Object.keys({ ...TEXTS, ...LISTS }))) {
    if (key in LISTS) {
      lists.set(key, [value].flat());
      continue;
    }
    if (typeof value !== "string") throw problem(path, line, `${key} needs a single value`);
    // The template writes an empty string for a value that is not set.
    if (value === "") continue;
    if (ENDPOINTS.includes(key) && !/^https?:$/.test(protocolOf(value)))
      throw problem(path, line, `${key} must be an address such as ${DEFAULT_METADATA_ENDPOINT}`);
    texts.set(key, value);
  }
  const joinParameters = texts.get("join-parameters");
  if (joinParameters?.startsWith("/") !== true)
    throw new InvalidArgumentError(`${path}: join-parameters must be a path such as /skep/shop`);
  if (texts.has("backup-bucket") && !texts.has("backup-key"))
    throw new InvalidArgumentError(`${path}: backup-bucket needs backup-key`);
  return {
    metadataEndpoint: DEFAULT_METADATA_ENDPOINT,
    ...named(TEXTS, texts),
    ...named(LISTS, lists),
    joinParameters: joinParameters.replace(/\/+$/, ""),
    autoScalingGroups: lists.get("auto-scaling-groups") ?? [],
    ecrRegistries: lists.get("ecr-registries") ?? [],
  };
}

/** Without keys in its variables, restic asks the metadata service, and only at the default address. */
export function resticHasCredentials({
  backupVariables = [],
  metadataEndpoint,
}: Settings): boolean {
  const isGiven = (name: string): boolean =>
    backupVariables.some((variable) => new RegExp(`^${name}=.`).test(variable));
  const hasKeys = isGiven("AWS_ACCESS_KEY_ID") && isGiven("AWS_SECRET_ACCESS_KEY");
  return hasKeys || metadataEndpoint === DEFAULT_METADATA_ENDPOINT;
}

function named(
  names: Readonly<Record<string, keyof Settings>>,
  values: ReadonlyMap<string, string | readonly string[]>,
): Partial<Settings> {
  const entries = [...values].map(([key, value]) => [names[key], value] as const);
  return Object.fromEntries(entries) as Partial<Settings>;
}

function protocolOf(address: string): string {
  return URL.canParse(address) ? new URL(address).protocol : "";
}
