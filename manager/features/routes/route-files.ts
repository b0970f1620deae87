/**
 * Reads the secret and the config that a route names, and checks what the grammar of routes cannot.
 */
import { domainToASCII, domainToUnicode } from "node:url";

import { KIB } from "../../../shared/core/bytes.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { Route } from "../../../shared/model/route.js";
import type { ServedRoute } from "../../../shared/model/route-table.js";
import type { Config, Secret } from "../../../shared/model/secret.js";
import type { StoreView } from "../../store/core/view.js";
import { parseAccounts } from "./core/accounts.js";

/** The files are small, because each route has its own copy of them in the route table. */
const FILE_BYTES_MAX = 16 * KIB;

/** @throws InvalidArgumentError */
export function readRouteFiles(
  view: StoreView,
  { auth, caddy }: Route,
): Pick<ServedRoute, "accounts" | "directives"> {
  return {
    ...(auth !== undefined && {
      accounts: parseAccounts(auth, textOf(`secret ${auth}`, view.secretByName(auth))),
    }),
    ...(caddy !== undefined && { directives: textOf(`config ${caddy}`, view.configByName(caddy)) }),
  };
}

/** Caddy refuses its whole configuration if one host name is invalid Punycode. */
export function isInvalidPunycode({ host }: Route): boolean {
  const labels = host.split(".").filter((label) => label.startsWith("xn--"));
  return labels.some(
    (label) =>
      [label, ""].includes(domainToUnicode(label)) ||
      domainToASCII(domainToUnicode(label)) !== label,
  );
}

function textOf(name: string, file: Config | Secret | undefined): string {
  if (file === undefined) throw new InvalidArgumentError(`the ${name} does not exist`);
  const bytes = Buffer.from(file.data, "base64");
  if (bytes.length > FILE_BYTES_MAX)
    throw new InvalidArgumentError(`the ${name} is larger than ${FILE_BYTES_MAX / KIB} KiB`);
  if (bytes.includes(0))
    throw new InvalidArgumentError(`the ${name} is binary or UTF-16: save it as text in UTF-8`);
  return new TextDecoder().decode(bytes);
}
