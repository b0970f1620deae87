/** Names and options that become words in a container's `resolv.conf` or `hosts`, or names in DNS. */
import { InvalidArgumentError } from "../errors/cluster-error.js";

/** The maximum length of a domain name (RFC 1035 section 2.3.4). */
const LENGTH_MAX = 255;
const SHOWN_MAX = 60;

/** @throws InvalidArgumentError a text would end its line, or is longer than any name */
export function checkResolverNames(what: string, texts: readonly string[]): void {
  const invalid = texts.find(
    (text) => text.length > LENGTH_MAX || /[\p{Cc}\u2028\u2029]/u.test(text),
  );
  if (invalid === undefined) return;
  throw new InvalidArgumentError(
    `invalid ${what} ${JSON.stringify(invalid.slice(0, SHOWN_MAX))}: it must have at most ${LENGTH_MAX} characters, and no control characters`,
  );
}
