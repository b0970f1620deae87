/** `/skep/v1/webhooks`: an extension to Docker's API. The URLs are never returned. */
import {
  type ShownWebhook,
  WebhookRequest,
  type WebhookResult,
} from "../../../../shared/docker-api/webhook.js";
import {
  FailedPreconditionError,
  NameConflictError,
  NotFoundError,
} from "../../../../shared/errors/cluster-error.js";
import { newId } from "../../../../shared/model/ids.js";
import {
  subscribedEvents,
  WEBHOOK_SECRET_PREFIX,
  webhookType,
} from "../../../../shared/model/webhook.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { type ApiContext, readCommitted } from "../../../api/api-context.js";
import { idempotent, pathId } from "../../../api/request-input.js";
import { type RequestWithId, type Route, route } from "../../../api/route.js";
import { checkReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import { listRecords } from "../../../store/records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { notification } from "../core/notification.js";
import { payload } from "../core/payload.js";
import { post, receiverOf } from "../post.js";
import { beginTest, resultOfTest } from "./receiver-test.js";
import { type NewWebhook, readWebhook } from "./webhook-request.js";

/** Each webhook costs a queue in the leader's memory, and a write to the state for each of its requests. */
const WEBHOOKS_MAX = 20;
/** A manager that does not read this format would let an operator mount the secret. */
const WEBHOOKS_FORMAT = 7;

type Webhook = StoredRecord<"webhook">;

const replay = (): void => undefined;

export const webhookRoutes: readonly Route[] = [
  route("GET /skep/v1/webhooks", {
    summary: "The webhooks with their last results, and without their URLs",
    role: "viewer",
    handle: (_request, context) =>
      readCommitted(context, (view) => listRecords(view, "webhook").map(show)),
  }),

  route("POST /skep/v1/webhooks", {
    summary: "Create a webhook",
    role: "admin",
    isRepeatable: true,
    body: WebhookRequest,
    handle: async (request, context, reply) => {
      const store = writerFor(request, context, WEBHOOK_SECRET_PREFIX);
      const webhook = readWebhook(request);
      await store.update(
        (tx) => create(tx, webhook),
        idempotent(request, "create-webhook", replay),
      );
      reply.code(201);
    },
  }),

  route("DELETE /skep/v1/webhooks/:id", {
    summary: "Remove a webhook",
    role: "admin",
    isRepeatable: true,
    handle: async (request, context, reply) => {
      await writerFor(request, context, WEBHOOK_SECRET_PREFIX).update(
        (tx) => removeRecord(tx, "webhook", find(tx.view, request).key),
        idempotent(request, "remove-webhook", replay),
      );
      reply.code(204);
    },
  }),

  route("POST /skep/v1/webhooks/:id/test", {
    summary: "Send a test message, and return the result",
    role: "admin",
    handle: sendTest,
  }),
];

function show({ facts, key }: Webhook): ShownWebhook {
  const { result } = facts;
  return {
    Name: key,
    Type: webhookType(facts),
    Events: subscribedEvents(facts),
    ...(result && { LastResult: result }),
  };
}

function create(tx: Transaction, { name, url, ...settings }: NewWebhook): void {
  const { view } = tx;
  checkReadableByManagers(view, WEBHOOKS_FORMAT);
  if (named(view, name) !== undefined) throw new NameConflictError("webhook", name);
  if (listRecords(view, "webhook").length >= WEBHOOKS_MAX)
    throw new FailedPreconditionError(`a cluster can have at most ${WEBHOOKS_MAX} webhooks`);
  const facts = { ...settings, cursor: { sequence: view.sequence } };
  createRecord(tx, { kind: "webhook", key: name, facts, privateText: url.href });
}

async function sendTest(request: RequestWithId, context: ApiContext): Promise<WebhookResult> {
  const { clock, host, random } = context;
  const { store, writer } = host.manager();
  const webhook = await beginTest(request, context, (view) => find(view, request));
  const content = { name: webhook.key, message: "This is a test from Skep", atMs: clock.wallMs() };
  const test = notification({ event: "test", ...content }, newId(random));
  const body = payload(receiverOf(webhook), store.committed.cluster()?.id ?? "", [test]);
  const outcome = await post(webhook, body, clock);
  const result = resultOfTest(outcome, clock.wallMs());
  await writer.update((tx) => updateRecord(tx, webhook, { result }));
  return result;
}

/** @throws NotFoundError */
function find(view: StoreView, request: RequestWithId): Webhook {
  const webhook = named(view, pathId(request));
  if (webhook === undefined) throw new NotFoundError("webhook", pathId(request));
  return webhook;
}

function named(view: StoreView, name: string): Webhook | undefined {
  return listRecords(view, "webhook").find(({ key }) => key.toLowerCase() === name.toLowerCase());
}
