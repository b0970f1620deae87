/** Host names as people type them. */

/** Node.js and browsers both have `URL`, and it is pure. */
declare const URL: {
  new (text: string): { readonly hostname: string };
  canParse(text: string): boolean;
};

/**
 * Matches names without the characters that the parser of URLs would drop, decode, or take for the
 * end of the name.
 */
const NAME = /^(?:[a-z0-9.-]|\P{ASCII})+$/u;

/**
 * The name as a browser sends it: in lower case, with international labels in their `xn--` form
 * (UTS #46), and without a final dot. A text that is no name stays invalid, for the caller to
 * refuse.
 */
export function canonicalHost(typed: string): string {
  const wildcard = typed.startsWith("*.") ? "*." : "";
  const name = typed
    .slice(wildcard.length)
    .replaceAll(/[A-Z]/g, (letters) => letters.toLowerCase());
  const url = `http://${name}`;
  const isInternational = /\P{ASCII}/u.test(name) && NAME.test(name) && !/\s/.test(name);
  const ascii = isInternational && URL.canParse(url) ? new URL(url).hostname : name;
  return wildcard + ascii.replace(/\.$/, "");
}
