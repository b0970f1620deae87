/** Reads the variables for lego's DNS provider from a secret. No message quotes a value. */
import { KIB } from "../../../../../shared/core/bytes.js";
import { assignments } from "../../../../../shared/core/env-lines.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { checkNotReserved } from "../../../../../shared/model/reserved-secrets.js";
import { decodeText } from "../../../../../shared/text-file.js";
import type { StoreView } from "../../../../store/core/view.js";

/** Linux limits an environment variable to twice this size. */
const BYTES_MAX = 64 * KIB;
const OWN_VARIABLE = /^(?:PATH|LEGO_(?:CA_CERTIFICATES|EAB\w*|EMAIL|PATH|PFX\w*|SERVER))$/;

/**
 * @param secretName empty for a provider that needs no variables, such as one that uses the host's
 * role
 * @returns the variables, or what is wrong with the secret
 */
export function readDnsCredentials(
  view: StoreView,
  secretName: string,
): ReadonlyMap<string, string> | string {
  if (secretName === "") return new Map();
  const file = `the secret ${secretName}`;
  const secret = view.secretByName(secretName);
  if (secret === undefined) return `${file} does not exist`;
  const bytes = Buffer.from(secret.data, "base64");
  if (bytes.length > BYTES_MAX) return `${file} is larger than ${BYTES_MAX / KIB} KiB`;
  try {
    checkNotReserved(secretName);
    const variables = parseVariables(decodeText(bytes, file), file);
    // A token alone may end with `=`.
    const hasValue = [...variables.values()].some((value) => /[^=]/.test(value));
    return hasValue ? variables : `${file} needs lines of NAME=value`;
  } catch (cause) {
    if (cause instanceof InvalidArgumentError) return cause.message;
    throw cause;
  }
}

function parseVariables(text: string, file: string): Map<string, string> {
  const refuse = ({ line }: { readonly line: number }, problem: string): never => {
    throw new InvalidArgumentError(`line ${line} of ${file}: ${problem}`);
  };
  const variables = new Map<string, string>();
  for (const { at, name, quote, value = "" } of assignments(text, {
    file,
    format: "literal",
    refuse,
  })) {
    if (!/^[A-Z_][A-Z\d_]*$/.test(name))
      refuse(at, "expected NAME=value, with the name in capitals as lego documents it");
    if (OWN_VARIABLE.test(name)) refuse(at, `Skep sets ${name} itself`);
    // The examples of lego are commands of a shell.
    if (!quote && /\s\\$/.test(value)) refuse(at, "remove the backslash at its end");
    if (!quote && /^[‘“„]/.test(value)) refuse(at, "replace its typographic quotes by plain ones");
    variables.set(name, value);
  }
  return variables;
}
