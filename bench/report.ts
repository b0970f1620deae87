/** Output of a benchmark: its figures with their targets, and the machine. */
import { cpus, release, totalmem } from "node:os";

/** Written to standard error, so that standard output has the report only. */
export type Progress = (line: string) => void;

/** How the managers store their logs and snapshots. */
export type Storage = "plain" | "encrypted";

export interface Figure {
  /** `--against` matches the figures of two commits by it. */
  readonly name: string;
  readonly value: number;
  readonly unit: "ms" | "s" | "us" | "x" | "/s" | "MB" | "B" | "%" | "count";
  /** The value to reach, where timers or counts decide it. Other goals are those of `peers`. */
  readonly target?: number;
  readonly peers?: readonly Peer[];
  readonly note?: string;
}

/** The same figure of another system, of the raw limit or of another commit, from the same run. */
export interface Peer {
  readonly name: string;
  readonly value: number;
  /** The ratio to reach: Skep's value divided by this one. */
  readonly target?: number;
}

export interface Report {
  readonly bench: string;
  readonly figures: readonly Figure[];
}

interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryGib: number;
  readonly kernel: string;
  readonly node: string;
}

export function jsonReport({ bench, figures }: Report): string {
  const plain = figures.map(({ name, value, unit, target, peers }) => ({
    name,
    value: rounded(value),
    unit,
    target,
    peers: peers?.map((peer) => ({
      ...peer,
      value: rounded(peer.value),
      ratio: ratioTo(peer, value),
    })),
  }));
  return JSON.stringify({ bench, machine: thisMachine(), figures: plain });
}

export function textReport({ bench, figures }: Report): string {
  const machine = thisMachine();
  const title = `${bench} on ${machine.cores} × ${machine.cpu}, ${machine.memoryGib} GiB, Linux ${machine.kernel}, Node ${machine.node}`;
  const rows = figures.flatMap(rowsOf);
  const width = Math.max(...rows.map(({ label }) => label.length));
  const lines = rows.map(({ label, value, remarks }) => {
    const number = String(rounded(value)).padStart(10);
    return `  ${label.padEnd(width)}  ${number} ${remarks.filter((one) => one !== "").join("   ")}`;
  });
  return [title, ...lines].join("\n");
}

interface Row {
  readonly label: string;
  readonly value: number;
  readonly remarks: readonly string[];
}

function rowsOf({ name, value, unit, target, peers = [], note }: Figure): Row[] {
  const remarks = [unit, toReach(target, unit), note === undefined ? "" : `(${note})`];
  const compared = peers.map((peer) => {
    const ratio = ratioTo(peer, value);
    const times = ratio === undefined ? "" : `ratio: ${ratio} x`;
    const label = `  ${peer.name}`;
    return { label, value: peer.value, remarks: [unit, times, toReach(peer.target, "x")] };
  });
  return [{ label: name, value, remarks }, ...compared];
}

function toReach(target: number | undefined, unit: Figure["unit"]): string {
  return target === undefined ? "" : `to reach: ${target} ${unit}`;
}

function ratioTo(peer: Peer, value: number): number | undefined {
  return peer.value === 0 ? undefined : Number((value / peer.value).toPrecision(3));
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

function rounded(value: number): number {
  return Number(value.toPrecision(4));
}

function thisMachine(): Machine {
  const all = cpus();
  return {
    cpu: all[0]?.model ?? "unknown processor",
    cores: all.length,
    memoryGib: Math.round(totalmem() / 2 ** 30),
    kernel: release(),
    node: process.versions.node,
  };
}
