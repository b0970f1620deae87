/** Reads the secret and the config that a route names. */
import { KIB } from "../../shared/core/bytes.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import type { Route } from "../../shared/model/route.js";
import type { ServedRoute } from "../../shared/model/route-table.js";
import type { Config, Secret } from "../../shared/model/secret.js";
import type { StoreView } from "../store/core/view.js";
import { parseAccounts } from "./core/claimed-routes.js";

/** Each route has its own copy in the table. */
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

function textOf(name: string, file: Config | Secret | undefined): string {
  if (file === undefined) throw new InvalidArgumentError(`the ${name} does not exist`);
  const bytes = Buffer.from(file.data, "base64");
  if (bytes.length > FILE_BYTES_MAX)
    throw new InvalidArgumentError(`the ${name} is larger than ${FILE_BYTES_MAX / KIB} KiB`);
  return new TextDecoder().decode(bytes);
}
