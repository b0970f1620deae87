/** What the hosts of a laboratory are like. */
import { SKEPD } from "./built-programs.js";

/** Docker's `--live-restore`: on, off, or on for every other host. */
export const LIVE_RESTORE = ["on", "off", "mixed"] as const;
export type LiveRestore = (typeof LIVE_RESTORE)[number];

/**
 * Docker releases; `newest`: the one in Debian unstable, whatever its version. The host's other
 * system programs come from the same Debian release.
 */
const RELEASES = ["installed", "20.10.5", "20.10", "26.1", "28.5", "newest"] as const;
export type EngineRelease = (typeof RELEASES)[number];

/** With `mixed`, the hosts alternate between this machine's release and the newest one. */
export const ENGINES = [...RELEASES, "mixed"] as const;
type Engine = (typeof ENGINES)[number];

/** Where engines keep images. `containerd`, the default of Docker 29, needs Docker 28.5 or later here. */
export const IMAGE_STORES = ["classic", "containerd", "mixed"] as const;
type ImageStore = (typeof IMAGE_STORES)[number];

/** nftables releases; `default`: the one that belongs to the engine. */
export const NFTS = ["default", "0.9.8", "1.0.6", "1.1.3"] as const;
export type NftRelease = (typeof NFTS)[number];

/**
 * - `none`: Docker's own rules only.
 * - `ufw`: incoming traffic is denied except for SSH and Skep's ports, as after `ufw enable`.
 * - `drop`: nothing is forwarded by default, and Docker sets no rules: there is no `DOCKER-USER`.
 */
export const FIREWALLS = ["none", "ufw", "drop"] as const;
export type Firewall = (typeof FIREWALLS)[number];

/** File system for the data of both daemons; `folder`: the one of the laboratory's folder. */
export const DATA = ["folder", "xfs", "ext4", "btrfs"] as const;
export type DataFileSystem = (typeof DATA)[number];

export interface HostSettings {
  readonly liveRestore: LiveRestore;
  readonly engine: Engine;
  readonly imageStore: ImageStore;
  readonly nft: NftRelease;
  readonly firewall: Firewall;
  readonly data: DataFileSystem;
  /** Size of that disk in GiB, unless the data is in the laboratory's folder. */
  readonly dataSize: number;
  /** The memory of each host in MiB, for its daemons and containers. 0: no limit. */
  readonly memory: number;
  /** The cluster does not trust the hosts' range, as if it were the internet. */
  readonly untrusted: boolean;
  /** The engines get more CPU weight, because a real host prefers them to its tasks. `skepd` then needs the weight of its unit too. */
  readonly hasEngineWeight: boolean;
  /** The program of `skepd`, to run another release. */
  readonly skepd: string;
}

export const DEFAULT_SETTINGS: HostSettings = {
  liveRestore: "off",
  engine: "installed",
  imageStore: "classic",
  nft: "default",
  firewall: "none",
  data: "folder",
  dataSize: 16,
  memory: 0,
  untrusted: false,
  hasEngineWeight: false,
  skepd: SKEPD,
};

/** @param number is the number of the host, counted from 1. */
export function engineOf({ number }: { readonly number: number }, engine: Engine): EngineRelease {
  if (engine !== "mixed") return engine;
  return number % 2 === 1 ? "installed" : "newest";
}
