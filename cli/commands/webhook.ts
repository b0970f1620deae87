/** `skep webhook`: the receivers of the cluster's notifications. */
import type { ShownWebhook, WebhookResult } from "../../shared/docker-api/webhook.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { WEBHOOK_EVENTS, WEBHOOK_TYPES } from "../../shared/model/webhook.js";
import {
  AT_LEAST_ONE_ARGUMENT,
  type Command,
  defineCommand,
  NO_ARGUMENTS,
  ONE_ARGUMENT,
} from "../command.js";
import { printLine } from "../context.js";
import { namesOf, words } from "../flags/completion-sources.js";
import { list, text } from "../flags/flag.js";
import { omitUndefined } from "../omit-undefined.js";
import { forEachReference } from "../operations/for-each.js";
import { compareNaturally, humanDuration } from "../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import type { ListView } from "../output/table.js";
import { readSecretUrl, SECRET_URL_FLAGS } from "../secret-url.js";

const createCommand = defineCommand({
  name: "create",
  summary: "Create a webhook; asks for its URL",
  synopsis: "[OPTIONS] NAME",
  arguments: ONE_ARGUMENT,
  flags: {
    event: list(`Send only these events: ${WEBHOOK_EVENTS.join(", ")}`, {
      completion: words(...WEBHOOK_EVENTS),
    }),
    type: text(`Form of the messages: ${WEBHOOK_TYPES.join(", ")} (default: by the URL)`, {
      completion: words(...WEBHOOK_TYPES),
    }),
    ...SECRET_URL_FLAGS,
  },
  async run(context, { flags, args: [name = ""] }) {
    const url = await readSecretUrl(context, flags);
    const events = flags.event?.flatMap((names) => names.split(","));
    const body = omitUndefined({ Name: name, URL: url, Type: flags.type, Events: events });
    await context.client.request("POST /skep/v1/webhooks", { body });
    printLine(context.stdout, name);
  },
});

const VIEW: ListView<ShownWebhook & { readonly nowMs: number }> = {
  fields: {
    Name: { header: "NAME", of: ({ Name }) => Name },
    Type: { header: "TYPE", of: ({ Type }) => Type },
    Events: {
      header: "EVENTS",
      of: ({ Events }) => (Events.length === WEBHOOK_EVENTS.length ? "all" : Events.join(",")),
    },
    LastResult: { header: "LAST RESULT", of: (row) => describe(row.LastResult, row.nowMs) },
  },
  columns: ["Name", "Type", "Events", "LastResult"],
};

function describe(result: WebhookResult | undefined, nowMs: number): string {
  if (result === undefined) return "nothing sent yet";
  const age = humanDuration(nowMs - Date.parse(result.At)).toLowerCase();
  return `${result.State}, ${age} ago: ${result.Message}`;
}

const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the webhooks with their last results",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG },
  async run({ client, clock, stdout }, { flags }) {
    const rows = (await client.request("GET /skep/v1/webhooks"))
      .map((webhook) => ({ ...webhook, nowMs: clock.wallMs() }))
      .toSorted((a, b) => compareNaturally(a.Name, b.Name));
    await printList(stdout, VIEW, rows, { format: flags.format, ids: "with-columns" });
  },
});

const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Remove one or more webhooks",
  synopsis: "NAME [NAME...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("webhook"),
  flags: {},
  async run({ client, stdout }, { args }) {
    await forEachReference(args, async (name) => {
      await client.request("DELETE /skep/v1/webhooks/:id", { id: name });
      printLine(stdout, name);
    });
  },
});

const testCommand = defineCommand({
  name: "test",
  summary: "Send a test message from the leader, and show the result",
  synopsis: "NAME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("webhook"),
  flags: {},
  async run({ client, stdout }, { args: [name = ""] }) {
    const { Message, State } = await client.request("POST /skep/v1/webhooks/:id/test", {
      id: name,
    });
    if (State !== "delivered") throw new UnavailableError(`webhook ${name} failed: ${Message}`);
    printLine(stdout, `Delivered: ${Message}`);
  },
});

export const WEBHOOK_COMMANDS: readonly Command[] = [
  createCommand,
  listCommand,
  removeCommand,
  testCommand,
];
