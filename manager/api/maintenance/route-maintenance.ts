/** `POST /skep/v1/routes/maintenance` turns the maintenance page of routes on and off. An extension to Docker's API. */
import type { FastifyInstance } from "fastify";

import { KIB, MIB } from "../../../shared/core/bytes.js";
import { DAY_MS, SECOND_MS } from "../../../shared/core/time.js";
import { RouteMaintenanceRequest } from "../../../shared/docker-api/routes.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { addressOf } from "../../../shared/model/route.js";
import { serviceName } from "../../../shared/model/service.js";
import { shortened, syntaxProblem } from "../../../shared/model/settings/syntax.js";
import { ADDRESS_RANGE } from "../../../shared/model/settings/table/router.js";
import { listRecords } from "../../records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../records/write-records.js";
import { claimedRoutes, stackOf } from "../../routes/core/claimed-routes.js";
import { MAINTENANCE_KIND, maintenancesByRoute } from "../../routes/core/maintenances.js";
import { LIMITS_AND_MAINTENANCE_FORMAT } from "../../routes/core/route-formats.js";
import { checkReadableByManagers } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import { writerFor } from "../access/client-writer.js";
import type { ApiContext } from "../api-context.js";
import { readJson } from "../request-input.js";
import { serve } from "../route-handler.js";

/** A page has its styles and images inline, because their routes show the page too. */
const PAGE_BYTES_MAX = 256 * KIB;
/** The table of routes is one message, which has all pages. */
const PAGES_BYTES_MAX = 4 * MIB;
/** One command may have to change all records. */
const RECORDS_MAX = 500;
const ALLOWED_MAX = 100;
const RETRY_AFTER_S = 300;
const RETRY_AFTER_MAX_S = (7 * DAY_MS) / SECOND_MS;

export function serveRouteMaintenance(app: FastifyInstance, context: ApiContext): void {
  serve(app, "POST /skep/v1/routes/maintenance", async (request) => {
    const body = readJson(request, RouteMaintenanceRequest);
    checkRequest(body);
    return await writerFor(request, context).update((tx) => {
      const Addresses = selectAddresses(tx.view, body);
      endMaintenance(tx, new Set(Addresses));
      if (body.State === "on") beginMaintenance(tx, Addresses, body);
      return { Addresses };
    });
  });
}

/** @throws InvalidArgumentError */
function checkRequest(request: RouteMaintenanceRequest): void {
  const { All, Allow = [], Names = [], Page, RetryAfterSeconds = RETRY_AFTER_S, Stack } = request;
  if ([All === true, Names.length > 0, Stack !== undefined].filter(Boolean).length !== 1)
    refuse("the request needs exactly one of Names, Stack and All");
  if (Page?.trim() === "") refuse("the page is empty");
  if (Page?.includes("\0")) refuse("the page is binary or UTF-16: save it as HTML in UTF-8");
  if (Buffer.byteLength(Page ?? "") > PAGE_BYTES_MAX)
    refuse(`the page is larger than ${PAGE_BYTES_MAX / KIB} KiB`);
  if (RetryAfterSeconds < 1 || RetryAfterSeconds > RETRY_AFTER_MAX_S)
    refuse("the time for Retry-After must be from 1s to 168h");
  if (Allow.length > ALLOWED_MAX) refuse(`at most ${ALLOWED_MAX} ranges can be allowed`);
  for (const range of Allow) {
    const problem = syntaxProblem(ADDRESS_RANGE, range);
    if (problem !== undefined) refuse(`invalid range of allowed clients: ${problem}`);
  }
}

interface Candidate {
  readonly address: string;
  readonly service?: string;
  readonly stack?: string;
}

/** Redirects go on, so that they lead to the page. @throws InvalidArgumentError */
function selectAddresses(view: StoreView, request: RouteMaintenanceRequest): string[] {
  const { Names = [], Stack, State } = request;
  const routes = claimedRoutes(view)
    .filter(({ route }) => route.target.kind === "tasks")
    .map(({ address, service }) => ({
      address,
      service: serviceName(service.frame),
      stack: stackOf(service),
    }));
  const stored = State === "off" ? [...maintenancesByRoute(view).keys()] : [];
  const candidates: Candidate[] = [...routes, ...stored.map((address) => ({ address }))];
  const selected =
    Names.length > 0
      ? Names.flatMap((name) => named(candidates, name))
      : candidates.filter(({ stack }) => Stack === undefined || stack === Stack);
  if (selected.length === 0 && Stack !== undefined)
    refuse(`the stack ${shortened(Stack)} has no route to its tasks`);
  if (selected.length === 0 && State === "on") refuse("no service has a route");
  return [...new Set(selected.map(({ address }) => address))].sort();
}

/** `HOST` stands for all routes of the name, and `HOST/` for the one without a path. */
function named(candidates: readonly Candidate[], name: string): Candidate[] {
  const wanted = addressOf(name);
  const hasPath = name.replace(/^https?:\/\//i, "").includes("/");
  const byAddress = candidates.filter(
    ({ address }) => address === wanted || (!hasPath && address.startsWith(`${wanted}/`)),
  );
  if (byAddress.length > 0) return byAddress;
  const byService = candidates.filter(({ service }) => service === name);
  if (byService.length > 0) return byService;
  refuse(
    `${JSON.stringify(shortened(name))} is neither a route to tasks nor a service that has one; see skep route ls`,
  );
}

function endMaintenance(tx: Transaction, ended: ReadonlySet<string>): void {
  for (const record of listRecords(tx.view, MAINTENANCE_KIND)) {
    const addresses = record.facts.addresses.filter((address) => !ended.has(address));
    if (addresses.length === 0) removeRecord(tx, MAINTENANCE_KIND, record.key);
    else updateRecord(tx, record, { addresses });
  }
}

function beginMaintenance(
  tx: Transaction,
  addresses: string[],
  { Allow = [], Page = "", RetryAfterSeconds = RETRY_AFTER_S }: RouteMaintenanceRequest,
): void {
  checkReadableByManagers(tx.view, LIMITS_AND_MAINTENANCE_FORMAT);
  const others = listRecords(tx.view, MAINTENANCE_KIND);
  const bytes = others.reduce((sum, { data }) => sum + Buffer.byteLength(data, "base64"), 0);
  if (others.length >= RECORDS_MAX || bytes + Buffer.byteLength(Page) > PAGES_BYTES_MAX)
    refuse(
      `a cluster can have ${RECORDS_MAX} maintenance pages, with ${PAGES_BYTES_MAX / MIB} MiB together; routes that are named in one command share a page`,
    );
  createRecord(tx, {
    kind: MAINTENANCE_KIND,
    key: `${tx.view.sequence + 1}-${others.length}`,
    facts: { addresses, retryAfterS: RetryAfterSeconds, allowed: Allow },
    privateText: Page,
  });
}

function refuse(problem: string): never {
  throw new InvalidArgumentError(problem);
}
