/** The author, the changes and the outcome of a release in words, for `skep history` and the dashboard. */
import { MINUTE_MS } from "./core/time.js";
import type { Release, ShownRelease } from "./docker-api/release.js";
import { shortName } from "./model/stack.js";
import { printable } from "./printable-text.js";

const SERVICES_SHOWN = 5;

/** All users of the socket and of SSH are `local`, so the account that their client names is added. */
export function authorOf({ By }: Pick<Release, "By">): string {
  const account = By?.User === "local" && /^(.+) \(skep\)$/.exec(By.Agent)?.[1];
  return printable(account ? `local (${account})` : (By?.User ?? ""));
}

/** Lists the services that a release has changed: `+cache` was added, and `-cache` removed. */
export function changesOf(release: Release, previous: Release | undefined): string {
  const { IsTooLarge, Number: number, Outcome, RollbackOf, Stack } = release;
  if (release.RetryOf !== undefined) return `automatic second try of ${release.RetryOf}`;
  if (RollbackOf !== undefined) {
    const rollback = `${release.UndoOf === undefined ? "" : "automatic "}rollback to ${RollbackOf}`;
    const kept = release.Keeps?.map((name) => shortName(Stack, name));
    const migrations = release.Migrations?.map((name) => shortName(Stack, name)) ?? [];
    return [
      rollback,
      kept === undefined ? "" : `, except for ${kept.join(", ")}`,
      migrations.length === 0 ? "" : `; migration stays (${migrations.join(", ")})`,
    ].join("");
  }
  if (Outcome === "running" || IsTooLarge || (previous === undefined && number > 1)) return "";
  const before = versionsOf(previous);
  const after = versionsOf(release);
  const withSign = (name: string): string => {
    if (!before.has(name)) return `+${shortName(Stack, name)}`;
    if (!after.has(name)) return `-${shortName(Stack, name)}`;
    return shortName(Stack, name);
  };
  const names = [...new Set([...after.keys(), ...before.keys()])]
    .filter((name) => before.get(name) !== after.get(name))
    .map(withSign);
  const more = names.length > SERVICES_SHOWN ? ` and ${names.length - SERVICES_SHOWN} more` : "";
  return `${names.slice(0, SERVICES_SHOWN).join(", ")}${more}`;
}

/** A watched release has not succeeded before it has passed its watch. */
export function outcomeOf(release: ShownRelease): Release["Outcome"] | "no verdict" | "watched" {
  if (release.Outcome !== "succeeded") return release.Outcome;
  if (release.Watch !== undefined) return "watched";
  return release.NoVerdict === undefined ? "succeeded" : "no verdict";
}

/** Says for how long a release is still watched, and how to wait for that. */
export function watchLines({ Watch: watch }: ShownRelease): string[] {
  if (watch === undefined) return [];
  return [
    `The release is watched ${watchDuration(watch.RemainingMs)}.`,
    `To wait for the verdict, run: skep operation attach ${watch.ID}`,
  ];
}

function watchDuration(remainingMs: number | undefined): string {
  if (remainingMs === undefined) return "also after its canaries are promoted";
  // A disturbance, such as a lost host, prolongs a watch.
  if (remainingMs === 0) return "for longer than usual";
  const minutes = Math.ceil(remainingMs / MINUTE_MS);
  return minutes === 1 ? "for 1 more minute" : `for ${minutes} more minutes`;
}

function versionsOf(release: Release | undefined): ReadonlyMap<string, string> {
  const replicas = new Map(release?.Source?.Services.map(({ Name, Replicas }) => [Name, Replicas]));
  return new Map(
    release?.Services.map(({ Digest, Name }) => [Name, `${Digest} ${replicas.get(Name) ?? ""}`]),
  );
}
