/** All that this checkout offers to scripts, programs and other hosts, as one JSON value. */
import { eventually } from "../../e2e/eventually.js";
import { ApiFixture } from "../../setup/api-fixture.js";
import { isObject } from "../lost-values.js";
import { startHost } from "../open-sample.js";
import { skep } from "../skep-line.js";
import { PART_WITH_KIND } from "../stored-records.js";
import { commandsBelow, daemonFlags } from "./commands.js";
import {
  daemonStatuses,
  IN_CLUSTER,
  LEAVING_CLUSTER,
  OUTSIDE_CLUSTER,
  statusesOf,
  WITHOUT_DAEMON,
} from "./exit-statuses.js";
import { protocol } from "./protocol.js";
import { responses } from "./responses.js";

/** Only managers send it, to each other. */
const INTERNAL_ROUTE = "POST /skep/v1/audit";

/** They are answered before the API's router, so its list does not have them. */
const MONITORING_PATHS = ["/healthz", "/metrics", "/readyz"];

/** Must run in a test. Keys are sorted, so that two releases can be compared line by line. */
export async function currentInterface(): Promise<unknown> {
  const skepd = await startHost("host");
  const exits = await statusesOf(skepd, OUTSIDE_CLUSTER);
  await skep(skepd, "swarm init --advertise-addr 127.0.0.1");
  Object.assign(exits, await statusesOf(skepd, IN_CLUSTER));
  const shown = await responses(skepd);
  for (const path of MONITORING_PATHS)
    await eventually(`${path} responds`, () => skepd.request(path).then(() => true));
  const version = await skepd.request<{ ApiVersion: string; MinAPIVersion: string }>("/version");
  Object.assign(exits, await statusesOf(skepd, LEAVING_CLUSTER));
  await skepd.kill("SIGTERM");
  Object.assign(exits, await statusesOf(skepd, WITHOUT_DAEMON), await daemonStatuses());
  await using api = await ApiFixture.start({ role: "none" });
  const routes = [...api.server.routeNames, ...MONITORING_PATHS.map((path) => `GET ${path}`)];
  return withSortedKeys({
    commands: await commandsBelow("skep"),
    skepd: { flags: await daemonFlags() },
    exits,
    http: {
      routes: routes.filter((route) => route !== INTERNAL_ROUTE).sort(),
      versions: { lowest: version.MinAPIVersion, highest: version.ApiVersion },
    },
    ...shown,
    grpc: protocol(),
    recordKinds: Object.keys(PART_WITH_KIND).sort(),
  });
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (!isObject(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, withSortedKeys(value[key])]));
}
