/** `/skep/v1/monitor`: an extension to Docker's API. The URL is never returned or quoted. */
import { NotFoundError } from "../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import { MonitorRequest } from "../../../shared/features/outside-monitor/api.js";
import { formatTime } from "../../../shared/model/format-time.js";
import { MONITOR_KEY } from "../../../shared/records/monitor.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { writerFor } from "../../api/access/client-writer.js";
import { readCommitted } from "../../api/api-context.js";
import { idempotent, readJson } from "../../api/request-input.js";
import { type RequestWithBody, type Route, route } from "../../api/route.js";
import { checkReadableByManagers } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { findRecord } from "../../store/records/core/read-records.js";
import { createRecord, removeRecord } from "../../store/records/write-records.js";
import type { Transaction } from "../../store/store-access.js";
import { beginTest, resultOfTest } from "../notifications/api/receiver-test.js";
import { parseUrl } from "../notifications/api/webhook-request.js";
import { ping } from "./ping.js";

/** A leader that does not read this format would make no calls, and so raise a false alarm. */
const MONITOR_FORMAT = 10;

const replay = (): void => undefined;

export const monitorRoutes: readonly Route[] = [
  route("GET /skep/v1/monitor", {
    summary: "The status of the outside monitor",
    role: "viewer",
    handle: (_request, context) => readCommitted(context, (view) => find(view).facts.status),
  }),

  route("POST /skep/v1/monitor", {
    summary: "Set the URL of the outside monitor",
    role: "admin",
    isRepeatable: true,
    body: MonitorRequest,
    handle: async (request, context, reply) => {
      const store = writerFor(request, context);
      const url = parseUrl(readBody(request).URL ?? "");
      await store.update((tx) => set(tx, url), idempotent(request, "set-monitor", replay));
      reply.code(204);
    },
  }),

  route("DELETE /skep/v1/monitor", {
    summary: "Remove the outside monitor",
    role: "admin",
    isRepeatable: true,
    handle: async (request, context, reply) => {
      await writerFor(request, context).update(
        (tx) => removeRecord(tx, "monitor", find(tx.view).key),
        idempotent(request, "remove-monitor", replay),
      );
      reply.code(204);
    },
  }),

  route("POST /skep/v1/monitor/test", {
    summary: "Call the monitor, and return the result",
    role: "admin",
    handle: async (request, context) => {
      const monitor = await beginTest(request, context, find);
      const outcome = await ping(monitor, context.clock);
      return resultOfTest(outcome, context.clock.wallMs());
    },
  }),
];

function readBody(request: RequestWithBody<MonitorRequest>): MonitorRequest {
  try {
    return readJson(request);
  } catch {
    throw new MalformedRequestError(
      "the body must be JSON with the string URL, and have that content type",
    );
  }
}

function set(tx: Transaction, url: URL): void {
  checkReadableByManagers(tx.view, MONITOR_FORMAT);
  const status = { State: "pending", Since: formatTime(tx.atMs), Message: "" } as const;
  createRecord(tx, { kind: "monitor", key: MONITOR_KEY, facts: { status }, privateText: url.href });
}

/** @throws NotFoundError */
function find(view: StoreView): StoredRecord<"monitor"> {
  const monitor = findRecord(view, "monitor", MONITOR_KEY);
  if (monitor === undefined)
    throw new NotFoundError("monitor", "URL", "Set it with `skep monitor set`.");
  return monitor;
}
