/**
 * Tests a name as an ACME server would, so that no order is spent on a name that does not lead to the
 * routers. Users choose the names, so nothing of an answer is shown but its status.
 */
import { randomBytes } from "node:crypto";
import { lookup } from "node:dns/promises";
import { setMaxListeners } from "node:events";
import { get } from "node:http";
import { BlockList, isIPv6 } from "node:net";

import { Limiter } from "../../../shared/async/limiter.js";
import { abortable, childController } from "../../../shared/async/signals.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { CHALLENGE_PATH, HTTP_PORT } from "../../../shared/model/router.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { type Answer, judgeAnswers, type Verdict } from "./core/check-verdict.js";

export interface NameCheckOptions {
  readonly clock: Clock;
  /** For tests. The defaults are port 80 and the system's resolver. */
  readonly httpPort?: number;
  readonly resolve?: (host: string) => Promise<readonly string[]>;
}

const TIMEOUT_MS = 3 * SECOND_MS;
const ADDRESSES_MAX = 32;

/** Clouds serve the credentials of a host on these. */
const FORBIDDEN = new BlockList();
FORBIDDEN.addSubnet("169.254.0.0", 16);
FORBIDDEN.addSubnet("fe80::", 10, "ipv6");
FORBIDDEN.addSubnet("fd00:ec2::", 32, "ipv6");

/** Node runs two lookups at once. Slow names must leave one for the addresses of other managers. */
const lookups = new Limiter(1);

export function isForbidden(address: string): boolean {
  return FORBIDDEN.check(address, isIPv6(address) ? "ipv6" : "ipv4");
}

/** @throws the signal's reason */
export async function checkName(
  host: string,
  suffix: string,
  options: NameCheckOptions,
  signal: AbortSignal,
): Promise<Verdict> {
  const { httpPort = HTTP_PORT, resolve = resolveBySystem } = options;
  let addresses: readonly string[];
  try {
    addresses = await abortable(
      lookups.run(() => resolve(host), signal),
      signal,
    );
  } catch (cause) {
    signal.throwIfAborted();
    const { code = "no code" } = cause as NodeJS.ErrnoException;
    if (code !== "ENOTFOUND") return { problem: `${host} cannot be resolved (${code})` };
    addresses = [];
  }
  using deadline = childController(signal);
  setMaxListeners(ADDRESSES_MAX, deadline.signal);
  const timer = options.clock.after(TIMEOUT_MS, () => deadline.abort());
  const asked = [...new Set(addresses)].sort().slice(0, ADDRESSES_MAX);
  const answers = await Promise.all(
    asked.map((address) => ask({ address, port: httpPort, host, suffix }, deadline.signal)),
  );
  timer.cancel();
  signal.throwIfAborted();
  return judgeAnswers(host, httpPort, answers);
}

async function resolveBySystem(host: string): Promise<string[]> {
  return (await lookup(host, { all: true })).map(({ address }) => address);
}

function ask(
  { address, port, host, suffix }: { address: string; port: number; host: string; suffix: string },
  signal: AbortSignal,
): Promise<Answer> {
  if (isForbidden(address))
    return Promise.resolve({ address, kind: "wrong", detail: "link-local, not contacted" });
  const token = randomBytes(32).toString("base64url");
  const expected = `${token}.${suffix}`;
  return new Promise((resolve) => {
    const end = (kind: Answer["kind"], detail: string): void => {
      resolve({ address, kind, detail });
      request.destroy();
    };
    const fail = ({ code = "no code" }: NodeJS.ErrnoException): void => {
      if (code.startsWith("HPE_")) end("wrong", "not HTTP");
      else end("dead", signal.aborted ? "timeout" : code);
    };
    const path = CHALLENGE_PATH + token;
    const request = get(
      { host: address, port, path, headers: { host }, agent: false, signal },
      (response) => {
        let body = "";
        const judge = (): void =>
          end(body.trimEnd() === expected ? "right" : "wrong", "another text");
        response.on("error", fail).on("end", judge);
        response.on("data", (chunk: Buffer) => {
          body += chunk.toString();
          if (body.length > 2 * expected.length) judge();
        });
        if (response.statusCode !== 200) end("wrong", `status ${response.statusCode ?? 0}`);
      },
    );
    request.on("error", fail).on("close", () => setImmediate(end, "dead", "closed"));
  });
}
