/**
 * Connections to a cluster through whichever of its hosts answers as a manager. The hosts are asked in
 * their order, and the next one as soon as one fails or is slow, so a lost host costs a second.
 */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

import { childController, onAbort } from "../../shared/async/signals.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { ERROR_CODE_HEADER } from "../../shared/errors/status-codes.js";
import { daemonCodeOf } from "../errors.js";
import { type Environment, parseSshAddress, type Target } from "./endpoint.js";
import {
  SESSION_OPTIONS,
  sshArguments,
  type SshProcess,
  SshSocket,
  startSsh,
} from "./ssh-socket.js";

const HEAD_START_MS = 1_000;
/** `ssh` gives up after 30 s by itself, but a daemon that hangs would be awaited for ever. */
const ANSWER_LIMIT_MS = 40_000;
/** With these messages, `ssh` may have wanted to ask for a passphrase, a code or a host's key. */
const NEEDS_USER = /Permission denied|Host key verification/;
/** Only a manager with a leader answers it, and the answer has the id of its cluster. */
const QUESTION = "GET /swarm HTTP/1.1\r\nHost: skepd\r\n\r\n";

interface Cluster {
  readonly name: string;
  readonly clusterId: string;
  readonly hosts: readonly { readonly address: string }[];
}

interface Question {
  readonly address: string;
  readonly clusterId: string;
  readonly env: Environment;
  readonly prompts: "allowed" | "never";
}

/** `impaired`: a manager that is locked or has no leader, which some commands are there to repair. */
type Attempt =
  | { readonly kind: "manager" | "impaired"; readonly address: string; readonly ssh: SshProcess }
  | { readonly kind: "failed"; readonly address: string; readonly reason: string };

export function anyManager({ clusterId, hosts, name }: Cluster, env: Environment): Target {
  let addresses = hosts.map(({ address }) => address);
  const connect = async (closed: AbortSignal): Promise<SshProcess> => {
    const attempts = await askInTurn(addresses, closed, (address, signal) =>
      ask({ address, clusterId, env, prompts: "never" }, signal),
    );
    // Several prompts at once would share one terminal.
    for (const [index, { address, ...attempt }] of attempts.entries()) {
      if (attempts.some(({ kind }) => kind === "manager")) break;
      if (attempt.kind === "failed" && NEEDS_USER.test(attempt.reason))
        attempts[index] = await ask({ address, clusterId, env, prompts: "allowed" }, closed);
    }
    const answered = attempts.filter((attempt) => attempt.kind !== "failed");
    const chosen = answered.find(({ kind }) => kind === "manager") ?? answered[0];
    for (const other of answered) if (other !== chosen) other.ssh.child.kill();
    if (chosen === undefined) {
      const reasons = attempts.map((one) =>
        "reason" in one ? `\n  ${one.address}: ${one.reason}` : "",
      );
      throw new UnavailableError(`No manager of context ${name} answers:${reasons.join("")}`);
    }
    addresses = [...new Set([chosen.address, ...addresses])];
    return chosen.ssh;
  };
  return { kind: "stream", open: () => new SshSocket(connect) };
}

/** Ends with the first manager that answers, or when all hosts have been asked. */
async function askInTurn(
  addresses: readonly string[],
  closed: AbortSignal,
  askOne: (address: string, signal: AbortSignal) => Promise<Attempt>,
): Promise<Attempt[]> {
  using decided = childController(closed);
  const attempts: Promise<Attempt>[] = [];
  for (const address of addresses) {
    if (decided.signal.aborted) break;
    const attempt = askOne(address, decided.signal).then((result) => {
      if (result.kind === "manager") decided.abort();
      return result;
    });
    attempts.push(attempt);
    await Promise.race([attempt, sleep(HEAD_START_MS, undefined, { ref: false })]);
  }
  return await Promise.all(attempts);
}

async function ask(
  { address, clusterId, env, prompts }: Question,
  signal: AbortSignal,
): Promise<Attempt> {
  const options = [...SESSION_OPTIONS, ...(prompts === "never" ? ["-o", "BatchMode=yes"] : [])];
  const ssh = startSsh([...options, ...sshArguments(parseSshAddress(address))], env);
  const unlisten = onAbort(signal, () => ssh.child.kill());
  const timer =
    prompts === "never" ? setTimeout(() => ssh.child.kill(), ANSWER_LIMIT_MS) : undefined;
  ssh.child.stdin.write(QUESTION);
  const answer = await Promise.race([readResponse(ssh), ssh.failure]);
  unlisten();
  clearTimeout(timer);
  const failed = (reason: string): Attempt => {
    ssh.child.kill();
    return { kind: "failed", address, reason };
  };
  if (typeof answer !== "object") return failed(answer || "it does not answer");
  if (answer.isSuccess)
    return answer.body.includes(`"${clusterId}"`)
      ? { kind: "manager", address, ssh }
      : failed("it is in another cluster now");
  if (daemonCodeOf(headerOf(answer.head, ERROR_CODE_HEADER), answer.body) === "not-a-manager")
    return failed("it is no manager");
  return { kind: "impaired", address, ssh };
}

/** Reads one response, and leaves the connection ready for the next request. */
async function readResponse({
  child: { stdout },
}: SshProcess): Promise<{ isSuccess: boolean; head: string; body: string }> {
  for (let text = ""; ; await once(stdout, "readable")) {
    text += (stdout.read() as Buffer | null)?.toString("latin1") ?? "";
    const end = text.indexOf("\r\n\r\n");
    const [head, body] = [text.slice(0, end), text.slice(end + 4)];
    const length = Number(headerOf(head, "content-length") ?? 0);
    if (end >= 0 && body.length >= length)
      return { isSuccess: head.startsWith("HTTP/1.1 200"), head, body };
  }
}

function headerOf(head: string, name: string): string | undefined {
  return new RegExp(`^${name}: (.*)`, "im").exec(head)?.[1];
}
