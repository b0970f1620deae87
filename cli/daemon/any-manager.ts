/**
 * Connections to a cluster through whichever of its hosts answers as a manager. The hosts are asked in
 * their order, and the next one as soon as one fails or is slow.
 *
 * Where `ssh` can prompt, a slow login may be a user who types, so logins take turns, and a short timeout
 * for connecting skips a lost host. Trying without prompts first would be a failed login, for which
 * servers block the client.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { whenAborted } from "../../shared/async/signals.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { ERROR_CODE_HEADER } from "../../shared/errors/status-codes.js";
import { daemonCodeOf, SshError } from "../errors.js";
import { type Environment, type Link, parseSshAddress } from "./endpoint.js";
import { type Choice, type LoginTo, SshLink } from "./ssh-link.js";
import type { SshLogin } from "./ssh-login.js";
import { canPrompt, hasProxy } from "./ssh-process.js";

/**
 * The next host is asked after this time, which is enough for a login to another continent or for
 * an election.
 */
const HEAD_START_MS = 2_000;
/** The timeouts for connecting while logins take turns. The second round is for a slow network. */
const CONNECT_TIMEOUTS_S = [2, 10];
/** `ssh` gives up after 30 s by itself, but a daemon that hangs would be awaited for ever. */
const ANSWER_LIMIT_MS = 40_000;
/** This is as long as sshd gives a user to log in. */
const PROMPT_LIMIT_MS = 120_000;
const HTTP_OK = 200;

interface Cluster {
  readonly name: string;
  readonly clusterId: string;
  readonly hosts: readonly { readonly address: string }[];
}

type Answer = Choice | { readonly kind: "failed"; readonly reason: string };

export function anyManager({ clusterId, hosts, name }: Cluster, env: Environment): Link {
  let former: { readonly address: string; readonly login: SshLogin } | undefined;
  return new SshLink(env, async (loginTo) => {
    const addresses = hosts
      .map(({ address }) => address)
      .filter((address) => address !== former?.address);
    if (former?.login.hasEnded === false) addresses.unshift(former.address);
    else if (former !== undefined) addresses.push(former.address);

    const answers = await new Search(clusterId, env, loginTo).run(addresses);
    for (const kind of ["manager", "impaired"] as const)
      for (const [address, answer] of answers)
        if (answer.kind === kind) {
          former = { ...answer, address };
          return answer;
        }
    const reasons = [...answers].map(([address, answer]) =>
      answer.kind === "failed" ? `\n  ${address}: ${answer.reason}` : "",
    );
    throw new UnavailableError(`No manager of context ${name} answers:${reasons.join("")}`);
  });
}

/**
 * Asks hosts until a manager answers. The logins stay open: the link closes those that it does not
 * need once it has chosen.
 */
class Search {
  readonly #clusterId: string;
  readonly #env: Environment;
  readonly #loginTo: LoginTo;
  readonly #canPrompt: boolean;
  readonly #answers = new Map<string, Answer>();
  readonly #found = new AbortController();

  constructor(clusterId: string, env: Environment, loginTo: LoginTo) {
    this.#clusterId = clusterId;
    this.#env = env;
    this.#loginTo = loginTo;
    this.#canPrompt = canPrompt(env);
  }

  /** Ends with the first manager that answers, or when all hosts have been asked. */
  async run(addresses: readonly string[]): Promise<ReadonlyMap<string, Answer>> {
    await Promise.race([whenAborted(this.#found.signal), this.#askAll(addresses)]);
    return this.#answers;
  }

  async #askAll(addresses: readonly string[]): Promise<void> {
    if (!this.#canPrompt || addresses.length === 1) {
      await this.#askInTurn(addresses, undefined);
      return;
    }
    let left = addresses;
    for (const timeoutS of CONNECT_TIMEOUTS_S) {
      await this.#askInTurn(left, timeoutS);
      if ([...this.#answers.values()].some(({ kind }) => kind !== "failed")) return;
      left = left.filter((address) => hasTimedOut(this.#answers.get(address)));
    }
  }

  async #askInTurn(addresses: readonly string[], timeoutS: number | undefined): Promise<void> {
    const asked: Promise<void>[] = [];
    for (const address of addresses) {
      if (this.#isFound()) return;
      // The timeout would include the prompts of a jump host.
      const isHurried =
        timeoutS !== undefined && !(await hasProxy(parseSshAddress(address), this.#env));
      if (this.#isFound()) return;
      const login = this.#loginTo(address, isHurried ? ["-o", `ConnectTimeout=${timeoutS}`] : []);
      if (this.#canPrompt)
        await Promise.allSettled([within(PROMPT_LIMIT_MS, login, login.established)]);
      const asking = this.#ask(address, login);
      asked.push(asking);
      await Promise.race([asking, sleep(HEAD_START_MS, undefined, { ref: false })]);
    }
    await Promise.all(asked);
  }

  #isFound(): boolean {
    return this.#found.signal.aborted;
  }

  async #ask(address: string, login: SshLogin): Promise<void> {
    this.#answers.set(address, failed("it does not answer"));
    const answer = await within(ANSWER_LIMIT_MS, login, this.#answerOf(login)).catch(
      (error: unknown) => failed(reasonOf(error)),
    );
    this.#answers.set(address, answer);
    if (answer.kind === "manager") this.#found.abort();
  }

  /** Only a manager with a leader shows the swarm. */
  async #answerOf(login: SshLogin): Promise<Answer> {
    const { body, header, status } = await login.get("/swarm");
    if (status === HTTP_OK)
      return body.includes(`"${this.#clusterId}"`)
        ? { kind: "manager", login }
        : failed("it is in another cluster now");
    const isWorker = daemonCodeOf(header(ERROR_CODE_HEADER), body) === "not-a-manager";
    return isWorker ? failed("it is no manager") : { kind: "impaired", login };
  }
}

/** Closes the login at the limit, which makes its work fail. */
function within<T>(limitMs: number, login: SshLogin, work: Promise<T>): Promise<T> {
  const timer = setTimeout(() => login.close(), limitMs);
  return work.finally(() => clearTimeout(timer));
}

function failed(reason: string): Answer {
  return { kind: "failed", reason };
}

function hasTimedOut(answer: Answer | undefined): boolean {
  return answer?.kind === "failed" && answer.reason.includes("timed out");
}

function reasonOf(error: unknown): string {
  if (!(error instanceof SshError)) throw error;
  return error.reason || "it does not answer";
}
