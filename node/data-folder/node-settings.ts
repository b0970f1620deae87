/**
 * Settings of a node that survive a restart, next to its certificate: addresses, initial managers,
 * and the engine. The engine is stored because after a reboot Docker may start later than skepd.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";

import {
  readFileIfExists,
  readReplaceableJson,
  replaceFile,
  syncFolder,
} from "../../shared/durable-file.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { decodeStored, encodeStored } from "../../shared/stored-format.js";

export type EngineKind = "docker" | "process";

const Address = Type.Object({ host: Type.String(), port: Type.Integer() });

/** Where this host had one of the node's addresses when it first used it. */
const AddressOrigin = Type.Object({
  address: Type.String(),
  cidr: Type.String(),
  interfaceName: Type.String(),
  /** The other addresses of the host at that time, which have other purposes. */
  others: Type.Array(Type.String()),
});
export type AddressOrigin = Static<typeof AddressOrigin>;

const NodeAddresses = Type.Object({
  listen: Address,
  /** The address that the user has set. If it is absent, the managers or this host detect one. */
  advertise: Type.Optional(Address),
  /** Address that a manager detected for itself, without a port. */
  found: Type.Optional(Type.String()),
  /** Address for traffic between tasks. Absent: the advertised address. */
  dataPath: Type.Optional(Type.String()),
  /** Releases up to 0.4.0 do not write it. */
  origins: Type.Optional(Type.Array(AddressOrigin)),
  /** Command line values at that time, to detect later changes. */
  daemon: Type.Object({ listen: Address, advertise: Type.Optional(Type.String()) }),
});
export type NodeAddresses = Static<typeof NodeAddresses>;

const Engine = Type.Union([Type.Literal("docker"), Type.Literal("process")]);

const StoredSettings = Type.Object({
  /**
   * Absent in a file that a user wrote to replace a damaged one. The command line then gives the
   * addresses.
   */
  addresses: Type.Optional(NodeAddresses),
  /** `host:port` of the managers used for joining. */
  managers: Type.Array(Type.String(), { default: [] }),
  engine: Engine,
  /** Set after a change of `--engine`, until the tasks of the former engine are removed. */
  formerEngine: Type.Optional(Engine),
});
export type StoredSettings = Static<typeof StoredSettings>;
export type NodeSettings = StoredSettings & { readonly addresses: NodeAddresses };

/**
 * The file must keep this name: if release 0.1.0 does not find it, it assumes that a join was
 * interrupted, and deletes the host's state.
 */
const FILE = "member.json";

/**
 * Returns undefined if the file does not exist.
 * @throws FailedPreconditionError the file is damaged, or written by a newer release.
 */
export async function readNodeSettings(dataDir: string): Promise<StoredSettings | undefined> {
  const path = join(dataDir, FILE);
  const text = await readFileIfExists(path);
  if (text === undefined) return undefined;
  try {
    return Value.Decode(StoredSettings, Value.Default(StoredSettings, decodeStored(path, text)));
  } catch (cause) {
    if (cause instanceof FailedPreconditionError) throw cause;
    throw new FailedPreconditionError(`${path} is damaged. ${howToReplace(path)}`, { cause });
  }
}

/** Settings after a start with `--engine`. */
export function changeEngine(settings: StoredSettings, engine: EngineKind): StoredSettings {
  if (settings.engine === engine) return settings;
  return { ...settings, engine, formerEngine: settings.engine };
}

/** The error for a host that has run as a node: its settings were lost. */
export function missingNodeSettings(dataDir: string): FailedPreconditionError {
  const path = join(dataDir, FILE);
  return new FailedPreconditionError(
    `${path} is missing. ${howToReplace(path)} ` +
      `If this host was leaving its cluster, delete ${join(dataDir, "worker")} instead.`,
  );
}

function howToReplace(path: string): string {
  return (
    "Restore it from a copy, or write a new one with the engine of this host, docker or process: " +
    `echo '{"engine":"docker"}' > ${path}. skepd then takes the addresses from its command line.`
  );
}

/** Unchanged settings need no free space, so that a node starts on a full disk. */
export async function writeNodeSettings(dataDir: string, settings: NodeSettings): Promise<void> {
  const path = join(dataDir, FILE);
  const text = encodeStored(settings);
  const stored = await readReplaceableJson(path, undefined);
  if (isDeepStrictEqual(stored, JSON.parse(text))) await syncFolder(dataDir);
  else await replaceFile(path, text, "durable");
}

/**
 * The removal is synced to disk, so that after a crash the half-deleted state is not taken for a
 * node's.
 */
export async function removeNodeSettings(dataDir: string): Promise<void> {
  await rm(join(dataDir, FILE), { force: true });
  await syncFolder(dataDir);
}
