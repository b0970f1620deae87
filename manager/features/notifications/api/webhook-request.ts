/** Reads the request for a new webhook. No error quotes the URL, or a value that may be the URL. */
import type { WebhookRequest } from "../../../../shared/docker-api/webhook.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { storedType, WEBHOOK_EVENTS, WEBHOOK_TYPES } from "../../../../shared/model/webhook.js";
import type { Facts } from "../../../../shared/records/record.js";
import { readJson } from "../../../api/request-input.js";
import type { RequestWithBody } from "../../../api/route.js";
import { defaultType } from "../core/payload.js";

/** In release 0.3.0 the name, with a prefix, is that of a secret, which has at most 64 characters. */
const NAME = /^[a-z\d]([\w.-]{0,38}[a-z\d])?$/i;
const URL_LENGTH_MAX = 4_096;

export interface NewWebhook extends Pick<
  Facts<"webhook">,
  "events" | "hasAllEvents" | "laterType" | "type"
> {
  readonly name: string;
  readonly url: URL;
}

/** @throws MalformedRequestError, InvalidArgumentError */
export function readWebhook(request: RequestWithBody<WebhookRequest>): NewWebhook {
  const { Events = [], Name: name = "", Type = "", URL: text = "" } = readBody(request);
  if (!NAME.test(name))
    refuse(
      "the name of a webhook has 1 to 40 of the characters [a-zA-Z0-9_.-], and begins and ends with a letter or digit",
    );
  const url = parseUrl(text);
  const type = Type === "" ? defaultType(url) : WEBHOOK_TYPES.find((known) => known === Type);
  if (type === undefined) refuse(`the type must be one of ${WEBHOOK_TYPES.join(", ")}`);
  const events = WEBHOOK_EVENTS.filter((known) => Events.length === 0 || Events.includes(known));
  if (new Set(Events).size > events.length)
    refuse(`each event must be one of ${WEBHOOK_EVENTS.join(", ")}`);
  return { name, url, ...storedType(type), events, hasAllEvents: Events.length === 0 };
}

function readBody(request: RequestWithBody<WebhookRequest>): WebhookRequest {
  try {
    return readJson(request);
  } catch {
    throw new MalformedRequestError(
      "a webhook must be JSON, with this content type: the strings Name, URL and Type, and the list Events",
    );
  }
}

/** @throws InvalidArgumentError */
export function parseUrl(text: string): URL {
  if (text.length > URL_LENGTH_MAX) refuse(`the URL has more than ${URL_LENGTH_MAX} characters`);
  if (!/^https?:\/\//i.test(text)) refuse("the URL must begin with https:// or http://");
  if (/\s/.test(text)) refuse("the URL contains a space or a line break");
  if (!URL.canParse(text)) refuse("the URL has no valid host or port");
  const url = new URL(text);
  try {
    decodeURIComponent(`${url.username}:${url.password}`);
  } catch {
    refuse("a % in the user or password of the URL must be written as %25");
  }
  return url;
}

function refuse(problem: string): never {
  throw new InvalidArgumentError(problem);
}
