/** The author and the changes of a release in words, for `skep history` and the dashboard. */
import type { Release } from "./docker-api/release.js";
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
    return kept === undefined ? rollback : `${rollback}, except for ${kept.join(", ")}`;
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

function versionsOf(release: Release | undefined): ReadonlyMap<string, string> {
  const replicas = new Map(release?.Source?.Services.map(({ Name, Replicas }) => [Name, Replicas]));
  return new Map(
    release?.Services.map(({ Digest, Name }) => [Name, `${Digest} ${replicas.get(Name) ?? ""}`]),
  );
}
