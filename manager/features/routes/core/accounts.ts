/** Reads the users of a route from a file as `htpasswd` writes it. */
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import type { Account } from "../../../../shared/model/route-table.js";

/**
 * The bcrypt cost is at most 14, which `caddy hash-password` uses. A higher cost would let anyone
 * keep a router's processors busy.
 */
const ACCOUNT = /^(?<user>[^:]+):(?<password>\$2[aby]\$(?:0[4-9]|1[0-4])\$[./A-Za-z0-9]{53})$/;

/**
 * @param text the content of the route's secret
 * @throws InvalidArgumentError, whose message quotes none of the text
 */
export function parseAccounts(name: string, text: string): Account[] {
  const accounts = new Map<string, Account>();
  for (const [at, line] of text.split(/\r\n?|\n/).entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const { password = "", user = "" } = ACCOUNT.exec(line.trim())?.groups ?? {};
    const problem = userProblem(user.trim());
    if (problem !== undefined)
      throw new InvalidArgumentError(`line ${at + 1} of the secret ${name} ${problem}`);
    // Caddy compares bytes, and keyboards give the composed form of a letter with an accent.
    for (const username of [user.trim(), user.trim().normalize()])
      accounts.set(username, { username, password });
  }
  if (accounts.size === 0) throw new InvalidArgumentError(`the secret ${name} has no user`);
  return [...accounts.values()];
}

function userProblem(user: string): string | undefined {
  if (user === "")
    return "is not USER:HASH with a bcrypt hash of cost 14 or less, as htpasswd -nB USER prints it";
  if (user.includes("\ufffd")) return "is not in UTF-8: save the file in that encoding";
  // Caddy expands placeholders in names.
  if (/[{}\p{Cc}\u200b]/u.test(user))
    return "has a brace or an invisible character in the user's name";
  return undefined;
}
