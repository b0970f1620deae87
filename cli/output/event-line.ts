/** Prints events as `docker events` does: a line of text, JSON, or through a template. */
import { MINUTE_MS, NS_PER_MS } from "../../shared/core/time.js";
import type { ShownEvent } from "../../shared/docker-api/events.js";
import { fromJson, type JsonText } from "../../shared/docker-api/json-text.js";

const NS_DIGITS = 9;
/** The length of `2026-01-31T10:00:00`. */
const SECONDS_LENGTH = 19;

/** Converts an event, as the daemon sent it, to a line of output. */
export type EventFormatter = (json: JsonText<ShownEvent>) => string;

/** @throws TemplateError */
export async function eventFormatter(format: string | undefined): Promise<EventFormatter> {
  if (format === undefined || format === "") return textLine;
  const [{ Template }, { GO_MAPS, goValue }] = await Promise.all([
    import("../../shared/template/core/template.js"),
    import("../../shared/template/core/go-value.js"),
  ]);
  const template = new Template(format === "json" ? "{{json .}}" : format);
  const render = (event: unknown): string =>
    template.render(goValue("Message", event), { model: GO_MAPS });
  // Fails for unknown fields before the first event.
  render({});
  return (json) => {
    const event = fromJson(json);
    // `timeNano` has more digits than a JavaScript number holds, so they are taken from the text.
    return render(event).replaceAll(String(event.timeNano), String(exactTime(json)));
  };
}

function textLine(json: JsonText<ShownEvent>): string {
  // The events of an engine are passed on as they are.
  const event: Partial<ShownEvent> = fromJson(json);
  const { Type: type = "", Action: action = "", Actor: actor } = event;
  const attributes = Object.entries(actor?.Attributes ?? {})
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${name}=${value}`)
    .join(", ");
  const suffix = attributes === "" ? "" : ` (${attributes})`;
  return `${localTime(exactTime(json))} ${type} ${action} ${actor?.ID ?? ""}${suffix}`;
}

/** Returns the event's time in nanoseconds since 1970. */
function exactTime(json: string): bigint {
  return BigInt(/"timeNano":(?<ns>\d+)/.exec(json)?.groups?.["ns"] ?? 0);
}

/** RFC 3339 in the zone of this host, always with nine digits after the second. */
function localTime(atNs: bigint): string {
  const atMs = Number(atNs / BigInt(NS_PER_MS));
  const offsetMinutes = -new Date(atMs).getTimezoneOffset();
  const shifted = new Date(atMs + offsetMinutes * MINUTE_MS).toISOString();
  const fraction = String(atNs).slice(-NS_DIGITS).padStart(NS_DIGITS, "0");
  return `${shifted.slice(0, SECONDS_LENGTH)}.${fraction}${zoneOf(offsetMinutes)}`;
}

function zoneOf(offsetMinutes: number): string {
  if (offsetMinutes === 0) return "Z";
  const two = (value: number): string => String(value).padStart(2, "0");
  const minutes = Math.abs(offsetMinutes);
  const sign = offsetMinutes < 0 ? "-" : "+";
  return `${sign}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`;
}
