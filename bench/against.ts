/**
 * `--against COMMIT`: runs a benchmark of this checkout and of another commit in turns, each with its
 * own code, and gives each figure the other commit's as a peer.
 *
 * It takes two turns, or `--turns N`, and compares figures of the same name and unit. The other
 * commit stays built in `/var/cache/skep`, or in `~/.cache/skep` without root.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { provideCached } from "../deploy/provision/cache.mjs";
import { InvalidArgumentError } from "../shared/errors/cluster-error.js";
import { type Figure, median, type Progress, type Report } from "./report.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** The ratios to reach against a release, by the benchmark and the figure. */
const TO_REACH: Readonly<Record<string, number>> = {
  "df63b63 agents joined_s": 0.33,
  "df63b63 agents reconnected_s_median": 0.33,
  "df63b63 agents manager_cores": 0.33,
};
const SHORT_HASH_LENGTH = 7;

export interface Comparison {
  readonly commit: string;
  /** The name of the benchmark and its flags. */
  readonly args: readonly string[];
  /** How often each version runs. */
  readonly turns: number;
}

/** @throws InvalidArgumentError the commit is unknown, or its benchmark fails */
export async function benchAgainst(
  { commit, args, turns }: Comparison,
  progress: Progress,
): Promise<Report> {
  const hash = resolveCommit(commit);
  const other = await provideCheckout(hash);
  const theirs: Report[] = [];
  const ours: Report[] = [];
  for (let turn = 1; turn <= turns; turn++) {
    progress(`turn ${turn} of ${turns}: ${commit}`);
    theirs.push(runIn(other, args, commit));
    progress(`turn ${turn} of ${turns}: this checkout`);
    ours.push(runIn(ROOT, args, "this checkout"));
  }
  const figures = compareRuns(ours, theirs, hash.slice(0, SHORT_HASH_LENGTH));
  return { bench: args[0] ?? "", figures };
}

/** Each value is the median of the runs that have it. */
export function compareRuns(
  ours: readonly Report[],
  theirs: readonly Report[],
  commit: string,
): Figure[] {
  return (ours[0]?.figures ?? []).map((figure) => {
    const isSame = ({ name, unit }: Figure): boolean =>
      name === figure.name && unit === figure.unit;
    const own = ours.flatMap(({ figures }) => figures.filter(isSame));
    const other = theirs.flatMap(({ figures }) => figures.filter(isSame));
    const allPeers = own.flatMap(({ peers = [] }) => peers);
    const peers = (figure.peers ?? []).map((peer) => {
      return { ...peer, value: medianValue(allPeers.filter(({ name }) => name === peer.name)) };
    });
    const target = TO_REACH[`${commit} ${ours[0]?.bench} ${figure.name}`];
    if (other.length > 0)
      peers.push({ name: commit, value: medianValue(other), ...(target && { target }) });
    return { ...figure, value: medianValue(own), peers };
  });
}

function medianValue(measured: readonly { readonly value: number }[]): number {
  return median(measured.map(({ value }) => value));
}

function resolveCommit(commit: string): string {
  const args = ["rev-parse", "--verify", "--quiet", "--end-of-options", `${commit}^{commit}`];
  const { status, stdout } = spawnSync("git", args, { cwd: ROOT, encoding: "utf8" });
  if (status !== 0) throw new InvalidArgumentError(`${commit} is not a commit of this clone`);
  return stdout.trim();
}

/** It is kept for the next comparison, which then installs and builds nothing. */
function provideCheckout(hash: string): Promise<string> {
  return provideCached(`bench-${hash}`, (scratch) => {
    const checkout = join(scratch, "checkout");
    execFileSync("git", ["clone", "--quiet", "--no-checkout", ROOT, checkout]);
    execFileSync("git", ["checkout", "--quiet", "--detach", hash], { cwd: checkout });
    return Promise.resolve(checkout);
  });
}

/** The script installs and builds what is missing before the benchmark starts. */
function runIn(checkout: string, args: readonly string[], version: string): Report {
  const { status, stdout } = spawnSync(
    "npm",
    ["run", "--silent", "bench", "--", ...args, "--json"],
    {
      cwd: checkout,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "inherit"],
    },
  );
  if (status !== 0)
    throw new InvalidArgumentError(`"bench ${args.join(" ")}" has failed in ${version}`);
  return JSON.parse(stdout.trim().split("\n").at(-1) ?? "") as Report;
}
