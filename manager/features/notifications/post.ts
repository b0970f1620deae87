/** Makes one request to a webhook or to the outside monitor. An abort is a failure. */
import http from "node:http";
import https from "node:https";

import { SECOND_MS } from "../../../shared/core/time.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { privateText } from "../../store/records/private-text.js";
import { type Outcome, outcomeOf } from "./core/delivery.js";
import type { Receiver } from "./core/payload.js";

/** This is shorter than a follower waits for the leader's result of a webhook's test. */
const TIMEOUT_MS = 10 * SECOND_MS;

const PROBLEMS: Readonly<Record<string, string>> = {
  ECONNREFUSED: "the connection was refused",
  ECONNRESET: "the receiver closed the connection",
  ENOTFOUND: "the host name is not known",
  EAI_AGAIN: "the host name cannot be resolved",
  EPROTO: "the TLS handshake failed",
};

/** Healthchecks answers with the status 200 and these bodies when it has not counted a call. */
const IGNORED_CALLS = new Map<string, Outcome>([
  ["OK (not found)", { kind: "refused", message: "the monitor has no check with this URL" }],
  ["OK (rate limited)", { kind: "unavailable", message: "the monitor limits the rate of calls" }],
]);

export function receiverOf(webhook: StoredRecord<"webhook">): Receiver {
  const { facts, key } = webhook;
  return { facts, key, hostname: new URL(privateText(webhook)).hostname };
}

/** Only the head of the response is read, which Node limits to 16 KiB. */
export function post(
  webhook: StoredRecord<"webhook">,
  body: object,
  clock: Clock,
  signal?: AbortSignal,
): Promise<Outcome> {
  const request = openRequest(webhook, "POST", signal);
  request.setHeader("content-type", "application/json; charset=utf-8");
  return waitForOutcome(request.end(JSON.stringify(body)), clock);
}

/** Uptime Kuma 1 takes only GET. Of the response's body, only the first chunk is read. */
export function ping(
  monitor: StoredRecord<"monitor">,
  clock: Clock,
  signal?: AbortSignal,
): Promise<Outcome> {
  const request = openRequest(monitor, "GET", signal);
  request.setHeader("cache-control", "no-cache");
  return waitForOutcome(request.end(), clock, IGNORED_CALLS);
}

function openRequest(
  receiver: StoredRecord<"monitor" | "webhook">,
  method: "GET" | "POST",
  signal: AbortSignal | undefined,
): http.ClientRequest {
  const url = new URL(privateText(receiver));
  const options = { method, headers: { "user-agent": "Skep" }, agent: false, signal };
  return (url.protocol === "https:" ? https : http).request(url, options);
}

/** @param outcomesByBody the outcomes of known response bodies, which override the status */
function waitForOutcome(
  request: http.ClientRequest,
  clock: Clock,
  outcomesByBody?: ReadonlyMap<string, Outcome>,
): Promise<Outcome> {
  return new Promise((resolve) => {
    const end = (outcome: Outcome): void => {
      timer.cancel();
      request.destroy();
      resolve(outcome);
    };
    const timer = clock.after(TIMEOUT_MS, () =>
      end({ kind: "unavailable", message: `no response within ${TIMEOUT_MS / SECOND_MS} s` }),
    );
    request.on("response", (response) => {
      const { headers, statusCode = 0 } = response;
      const outcome = outcomeOf(statusCode, headers["retry-after"], clock.wallMs());
      if (outcomesByBody === undefined) {
        end(outcome);
        return;
      }
      response.once("data", (chunk) => end(outcomesByBody.get(String(chunk).trim()) ?? outcome));
      response.once("close", () => end(outcome));
    });
    // The messages of errors name the host, which is the secret part of some URLs.
    request.on("error", ({ code = "no code" }: NodeJS.ErrnoException) =>
      end({ kind: "unavailable", message: `${PROBLEMS[code] ?? "the request failed"} (${code})` }),
    );
  });
}
