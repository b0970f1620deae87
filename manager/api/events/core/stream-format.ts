/** The formats of an event stream: JSON objects, each on a line of its own. */
import type { LineOf } from "../../../../shared/api-routes.js";
import { NS_PER_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { ClusterEvent } from "../../../monitoring/events/core/cluster-event.js";

export interface StreamFormat {
  readonly contentType: string;
  /** The text before each object. */
  readonly prefix: string;
}

/** RFC 7464. */
const RECORD_SEPARATOR = "\u001e";

/** Best first. */
const FORMATS: readonly StreamFormat[] = [
  { contentType: "application/jsonl", prefix: "" },
  { contentType: "application/x-ndjson", prefix: "" },
  { contentType: "application/json-seq", prefix: RECORD_SEPARATOR },
];
/** What clients up to API version 1.51 expect. */
const DEFAULT_FORMAT: StreamFormat = { contentType: "application/json", prefix: "" };

/** Only formats that the header names exactly are chosen: `*` stands for the default. */
export function chooseFormat(accept = ""): StreamFormat {
  const offers = accept.split(",").map((range) => {
    const [type = "", ...parameters] = range.split(";").map((part) => part.trim());
    const quality = parameters.find((parameter) => parameter.startsWith("q="))?.slice(2) ?? "1";
    return { type: type.toLowerCase(), quality: Number(quality) };
  });
  const qualityOf = ({ contentType }: StreamFormat): number =>
    offers.find(({ type }) => type === contentType)?.quality ?? 0;
  const [best] = FORMATS.filter((format) => qualityOf(format) > 0).sort(
    (a, b) => qualityOf(b) - qualityOf(a),
  );
  return best ?? DEFAULT_FORMAT;
}

export function eventText({ type, action, id, attributes, atMs }: ClusterEvent): string {
  return JSON.stringify({
    Type: type,
    Action: action,
    Actor: { ID: id, Attributes: attributes },
    scope: "swarm",
    time: Math.floor(atMs / SECOND_MS),
    // Beyond 2^53, but whole milliseconds are printed exactly.
    timeNano: atMs * NS_PER_MS,
  } satisfies LineOf<"GET /events">);
}
