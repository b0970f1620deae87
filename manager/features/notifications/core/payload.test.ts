import { expect, test } from "vitest";

import type { Problem } from "../../../../shared/docker-api/problem.js";
import { storedType, type WebhookType } from "../../../../shared/model/webhook.js";
import { defaultType, payload } from "./payload.js";

function bodyOf(type: WebhookType, ...messages: string[]): object {
  const webhook = {
    key: "ops",
    hostname: "chat.test",
    facts: { ...storedType(type), events: [], cursor: { sequence: 0 } },
  };
  const common = { id: "1", event: "job.failed", name: "web", atMs: 0 } as const;
  return payload(
    webhook,
    "c1",
    messages.map((message) => ({ ...common, message })),
  );
}

test("each type has its form", () => {
  const time = "1970-01-01T00:00:00.000Z";
  expect(bodyOf("json", "<a>")).toEqual({
    cluster: "c1",
    webhook: "ops",
    notifications: [{ id: "1", event: "job.failed", time, name: "web", message: "<a>" }],
  });
  expect(bodyOf("chat", "a", "b")).toEqual({ text: "[ops] a\n[ops] b" });
  expect(bodyOf("discord", "a")).toEqual({ content: "[ops] a", allowed_mentions: { parse: [] } });
});

test.each([
  ["hooks.slack.com", "/services/a", "chat"],
  ["chat.googleapis.com", "/v1/spaces/a", "chat"],
  ["discord.com", "/api/webhooks/1/a", "discord"],
  ["discord.com", "/api/webhooks/1/a/slack", "chat"],
  ["discord.com.example.test", "/a", "json"],
  ["prod-12.westeurope.logic.azure.com", "/workflows/a/triggers/manual/paths/invoke", "teams"],
  ["default1.2e.environment.api.powerplatform.com", "/powerautomate/automations/a", "teams"],
  ["shop.webhook.office.com", "/webhookb2/a", "teams"],
  ["shop.logic.azure.com.example.test", "/a", "json"],
])("%s%s has the type %s", (hostname, pathname, type) => {
  expect(defaultType({ hostname, pathname })).toBe(type);
});

test.each([
  ["<!channel> <at>Al</at> <https://a.test|b>", "‹!channel› ‹at›Al‹/at› ‹https://a.test|b›"],
  ["_@all_ a@everyone web@sha256:1", "_@\u200ball_ a@\u200beveryone web@sha256:1"],
  ["![a](https://a.test) *b* ~town :fire: ||c||", "![a](https://a.test) *b* ~town :fire: ||c||"],
  ["` [a](b) ```", "' [a](b) '''"],
  ["a\u202eb", "ab"],
])("the error %j is neither markup nor a mention in a chat", (error, code) => {
  const message = `Job shop_db failed: ${error}`;
  const line = `[ops] Job shop_db failed: \`${code}\``;
  expect(bodyOf("chat", message)).toEqual({ text: line });
  expect(bodyOf("discord", message)).toMatchObject({ content: line });
});

test("Teams gets an Adaptive Card, with text runs because these have no markup", () => {
  const line = (...inlines: object[]) => ({ type: "RichTextBlock", inlines });
  const body = [
    line(
      { type: "TextRun", text: "[ops] Job db failed: " },
      { type: "TextRun", text: "[a](https://a.test) ‹at›Al‹/at›", fontType: "Monospace" },
    ),
    line({ type: "TextRun", text: "[ops] Node a is up" }),
  ];
  const messages = ["Job db failed: [a](https://a.test) <at>Al</at>", "Node a is up"];
  expect(bodyOf("teams", ...messages)).toMatchObject({
    type: "message",
    attachments: [
      {
        contentType: "application/vnd.microsoft.card.adaptive",
        content: { type: "AdaptiveCard", version: "1.2", body },
      },
    ],
  });
});

test("a webhook of Teams with the type `json`, as release 0.5.0 stored it, gets the card too", () => {
  const facts = { type: "json" as const, events: [], cursor: { sequence: 0 } };
  const sent = { id: "1", event: "job.failed", name: "web", atMs: 0, message: "a" } as const;
  expect(payload({ key: "ops", facts, hostname: "a.logic.azure.com" }, "c1", [sent])).toEqual({
    ...bodyOf("json", "a"),
    ...bodyOf("teams", "a"),
  });
});

test.each(["*a*", "_a_", "a__b__c", "a:fire:b"])("nor is the name %s", (name) => {
  expect(bodyOf("chat", `Node ${name} is up`)).toEqual({ text: `[ops] \`Node ${name} is up\`` });
});

test("the longest messages fit into one of Discord", () => {
  const { content } = bodyOf("discord", ...Array<string>(10).fill("@".repeat(500))) as {
    content: string;
  };
  expect(content.length).toBeLessThanOrEqual(2_000);
  expect(content).toMatch(/\n\[ops\] … and 9 more job.failed$/);
});

test("a problem at the end of a storm is shown first, with its commands unchanged", () => {
  const down = { id: "1", event: "node.down", name: "n", message: "down", atMs: 0 } as const;
  const remedy = "Run `skep client-cert revoke alice@laptop`.";
  const problem = { Severity: "warning", Remedy: remedy, Effects: [] as string[] } as Problem;
  const opened = { ...down, event: "problem.opened", message: "expires", problem } as const;
  const storm = Array.from({ length: 20 }, () => ({ ...down }));
  const facts = { type: "chat" as const, events: [], cursor: { sequence: 0 } };
  const { text } = payload({ key: "ops", facts, hostname: "chat.test" }, "", [
    ...storm,
    opened,
  ]) as { text: string };
  expect(text.split("\n").slice(0, 2)).toEqual(["[ops] expires", `What to do: ${remedy}`]);
});
