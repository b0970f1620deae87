/**
 * Paths of the built programs, whether this code runs from `dist/` or from the sources. `skep` and
 * `skepd` are those of the package.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const DIST = existsSync(join(ROOT, "package.json")) ? join(ROOT, "dist") : ROOT;

export const BUNDLE = join(DIST, "bundle");
export const SKEPD = join(BUNDLE, "node", "main.js");
export const SKEP = join(BUNDLE, "cli", "main.js");
/** `skep-aws`. */
export const SKEP_AWS = join(BUNDLE, "aws", "main.js");
/** The package runs this script before each start of Docker. */
export const REMOVE_UNFINISHED_VOLUMES = join(BUNDLE, "system", "remove-unfinished-volumes");
/** See `worker/network/dns/dns-main.ts`. */
export const DNS_SERVER = join(BUNDLE, "worker", "network", "dns", "dns-main.js");
/** See `worker/volumes/fence/renewer/renewer-main.ts`. */
export const LEASE_RENEWER = join(BUNDLE, "worker/volumes/fence/renewer/renewer-main.js");
export const VISITOR = join(DIST, "test", "routes", "visitor-main.js");
export const SHOP_CUSTOMERS = join(DIST, "deploy", "demo", "shop", "orders-main.js");
export const ROUTE_CLIENTS = join(DIST, "test", "routes", "clients-main.js");
/** See `manager/features/routes/certificates/acme-main.ts`. */
export const ACME_CLIENT = join(BUNDLE, "manager/features/routes/certificates/acme-main.js");
export const LAB = join(DIST, "deploy", "lab", "main.js");
