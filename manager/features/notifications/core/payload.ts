/** The body of a request to a webhook. One request has all notifications that were waiting. */
import { type WebhookType, webhookType } from "../../../../shared/model/webhook.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import { isUrgent } from "./delivery.js";
import type { Notification } from "./notification.js";

/**
 * Discord takes 2,000 characters, and the other chats more. The remainder is for the last line,
 * which counts what was left out.
 */
const TEXT_LENGTH_MAX = 1_700;
const LINES_MAX = 10;
/** `skep status` shows all effects and last lines of a problem. */
const DETAILS_MAX = 3;
/** Node.js, Java and .NET print these lines after the error itself. */
const STACK_FRAME = /^\s+at /;
/** Matches the start of a message up to its cause, if no chat reads any of that text as markup. */
const PLAIN_SUBJECT = /^(?:[a-z\d ,.-]|(?<=[a-z\d])_(?=[a-z\d])|(?<=\d):(?=\d))+(?:: |$)/i;
/** A command may name `alice@laptop` or `@cluster`, which are no mentions. */
const BROKEN_NAME = /(?<=\w)@\u200b(?!everyone|here|channel|all)|@\u200b(?=cluster\b)/g;
/** The hosts of Workflows, at present and until 2025, and of the connectors that preceded them. */
const TEAMS_HOST = /\.(api\.powerplatform|logic\.azure|webhook\.office)\.com$/;

export interface Receiver extends Pick<StoredRecord<"webhook">, "facts" | "key"> {
  readonly hostname: string;
}

export function payload(
  { facts, hostname, key: name }: Receiver,
  clusterId: string,
  notifications: readonly Notification[],
): object {
  switch (webhookType(facts)) {
    case "json":
      return {
        cluster: clusterId,
        webhook: name,
        notifications: notifications.map(toJson),
        // Release 0.5.0 gave this type to Teams, which accepts such a body and shows nothing.
        ...(TEAMS_HOST.test(hostname) && teamsMessage(chatText(name, notifications))),
      };
    case "chat": // Google Chat refuses fields that it does not know
      return { text: chatText(name, notifications) };
    case "discord":
      return { content: chatText(name, notifications), allowed_mentions: { parse: [] } };
    case "teams":
      return teamsMessage(chatText(name, notifications));
  }
}

export function defaultType({
  hostname,
  pathname,
}: Record<"hostname" | "pathname", string>): WebhookType {
  if (/(^|\.)discord(app)?\.com$/.test(hostname))
    return pathname.endsWith("/slack") ? "chat" : "discord";
  if (TEAMS_HOST.test(hostname)) return "teams";
  return ["hooks.slack.com", "chat.googleapis.com"].includes(hostname) ? "chat" : "json";
}

function toJson({ atMs, event, id, message, name, problem }: Notification): object {
  return {
    id,
    event,
    time: new Date(atMs).toISOString(),
    name,
    message,
    ...(problem && { problem }),
  };
}

/** A workflow of Teams posts each attachment, which must be an Adaptive Card. */
function teamsMessage(text: string): object {
  const paragraphs = text
    .split("\n")
    .map(textRuns)
    .filter((runs) => runs.length > 0);
  const card = {
    $schema: "http://adaptivecards.io/schemas/adaptive-card.json",
    type: "AdaptiveCard",
    version: "1.2",
    msteams: { width: "Full" },
    body: paragraphs.map((inlines) => ({ type: "RichTextBlock", inlines })),
  };
  const attachment = { contentType: "application/vnd.microsoft.card.adaptive", content: card };
  return { type: "message", attachments: [attachment] };
}

/** A `TextBlock` has no code spans, and would read the links in them. A `TextRun` has no markup. */
function textRuns(line: string): object[] {
  return line
    .split("`")
    .map((text, index) => {
      const isCode = index % 2 === 1;
      return { type: "TextRun", text, ...(isCode && { fontType: "Monospace" }) };
    })
    .filter(({ text }) => text !== "");
}

function chatText(webhook: string, inOrder: readonly Notification[]): string {
  const whole = inOrder.map((notification) => chatEntry(webhook, notification)).join("\n");
  if (inOrder.length <= LINES_MAX && whole.length <= TEXT_LENGTH_MAX) return whole;

  // What does not fit is only counted, so new problems come first, and only the worst has its
  // details.
  const urgent = inOrder.filter(isUrgent);
  const critical = urgent.filter(({ problem }) => problem?.Severity === "critical");
  const notifications = [...new Set([...critical, ...urgent, ...inOrder])];
  const lines = notifications
    .slice(0, LINES_MAX)
    .map((notification, index) =>
      index === 0
        ? chatEntry(webhook, notification)
        : `[${webhook}] ${asText(notification.message)}`,
    );
  while (lines.join("\n").length > TEXT_LENGTH_MAX) lines.pop();
  const counts = new Map<string, number>();
  for (const { event } of notifications.slice(lines.length))
    counts.set(event, (counts.get(event) ?? 0) + 1);
  const rest = [...counts].map(([event, count]) => `${count} more ${event}`).join(", ");
  if (rest !== "") lines.push(`[${webhook}] … and ${rest}`);
  return lines.join("\n");
}

/** A problem also has lines for its remedy, its first effects, and the last output of its task. */
function chatEntry(webhook: string, { message, problem }: Notification): string {
  const lines = [`[${webhook}] ${asText(message)}`];
  if (problem !== undefined && problem.ClosedAt === undefined) {
    const { Effects, LastLines = [], Remedy } = problem;
    lines.push(
      `What to do: ${withoutMentions(Remedy).replace(BROKEN_NAME, "@")}`,
      ...Effects.slice(0, DETAILS_MAX).map((effect) => asText(`Effect: ${effect}`)),
      ...LastLines.filter((line) => !STACK_FRAME.test(line))
        .slice(-DETAILS_MAX)
        .map((line) => asText(`Log: ${line}`)),
    );
  }
  while (lines.join("\n").length > TEXT_LENGTH_MAX) lines.pop();
  return lines.join("\n");
}

/**
 * The cause of a failure may be any output of a task. Chats have no escape character in common, but
 * none reads markup in a code span. Some still read mentions and links there: those in angle
 * brackets, and those with `@`, which a space of zero width breaks.
 */
function asText(message: string): string {
  const [subject = ""] = PLAIN_SUBJECT.exec(message) ?? [];
  const code = withoutMentions(message.slice(subject.length)).replaceAll("`", "'");
  return code === "" ? subject : `${subject}\`${code}\``;
}

function withoutMentions(text: string): string {
  return text
    .replace(/\p{Bidi_Control}/gu, "")
    .replaceAll("<", "‹")
    .replaceAll(">", "›")
    .replace(/@(?!sha256:)/g, "@\u200b");
}
