/** Output of a benchmark: its figures with their targets, and the machine. */
import { cpus, release, totalmem } from "node:os";

/** Written to standard error, so that standard output has the report only. */
export type Progress = (line: string) => void;

/** How the managers store their logs and snapshots. */
export type Storage = "plain" | "encrypted";

export interface Figure {
  /** The name in the tables of `docs/benchmarks.md`. */
  readonly name: string;
  readonly value: number;
  readonly unit: "ms" | "s" | "us" | "x" | "/s" | "MB" | "B" | "%" | "count";
  /** Target value; absent for figures that are only informative. */
  readonly target?: number;
  /**
   * Result of a comparable system or the hardware limit, measured in the same run or with its
   * source.
   */
  readonly note?: string;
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
  const plain = figures.map(({ name, value, unit }) => ({ name, value: rounded(value), unit }));
  return JSON.stringify({ bench, machine: thisMachine(), figures: plain });
}

export function textReport({ bench, figures }: Report): string {
  const machine = thisMachine();
  const title = `${bench} on ${machine.cores} × ${machine.cpu}, ${machine.memoryGib} GiB, Linux ${machine.kernel}, Node ${machine.node}`;
  const width = Math.max(...figures.map(({ name }) => name.length));
  const rows = figures.map(({ name, value, unit, target, note }) => {
    const bound = target === undefined ? "" : `   to reach: ${target} ${unit}`;
    return `  ${name.padEnd(width)}  ${String(rounded(value)).padStart(10)} ${unit}${bound}${note === undefined ? "" : `   (${note})`}`;
  });
  return [title, ...rows].join("\n");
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
