/**
 * Secrets in which Skep keeps credentials of its own. The routes for secrets cannot create, change or
 * remove them, and no task or route of a client can use them.
 */
import { InvalidArgumentError } from "../errors/cluster-error.js";
import { ROUTER_SECRET_PREFIX } from "./router.js";
import { WEBHOOK_SECRET_PREFIX } from "./webhook.js";

export const BACKUP_SECRETS = "skep-backup.";

/** The owner of each reserved prefix, as error messages name it. */
const OWNERS = {
  [ROUTER_SECRET_PREFIX]: "the routers",
  [BACKUP_SECRETS]: "the backups",
  [WEBHOOK_SECRET_PREFIX]: "the webhooks",
} as const;

export type ReservedPrefix = keyof typeof OWNERS;

const PREFIXES = Object.keys(OWNERS) as ReservedPrefix[];

/** Like the store, this ignores the case of names. */
export function reservedPrefixOf(secretName = ""): ReservedPrefix | undefined {
  return PREFIXES.find((prefix) => secretName.toLowerCase().startsWith(prefix));
}

/**
 * @param own the prefix whose secrets the caller manages
 * @throws InvalidArgumentError
 */
export function checkNotReserved(secretName: string | undefined, own?: ReservedPrefix): void {
  const prefix = reservedPrefixOf(secretName);
  if (prefix === undefined || prefix === own) return;
  throw new InvalidArgumentError(
    `secrets whose names begin with ${prefix} belong to ${OWNERS[prefix]}: they cannot be changed, removed or used`,
  );
}
