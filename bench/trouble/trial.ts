/** One problem from its condition to its end, and what was measured on the way. */
import { SECOND_MS } from "../../shared/core/time.js";
import type { Problem } from "../../shared/docker-api/problem.js";
import { assert } from "../../shared/errors/assert.js";
import type { Progress } from "../report.js";
import { waitUntil } from "../wait-until.js";
import type { Inbox, Notification } from "./inbox.js";
import { LIMIT_MS, type Site } from "./site.js";

export interface Trouble {
  readonly kind: string;
  /** It distinguishes the troubles of one kind. */
  readonly variant?: string;
  /** The name of the problem's subject. */
  readonly subject: string;
  /** Recognizes a subject whose name the cluster derives from `subject`. */
  isSubject?(name: string): boolean;
  /** Another problem that the steps open, unless an earlier trouble has ended its cause. */
  readonly alsoOpens?: { readonly kind: string; readonly subject: string };
  /** Causes the condition, calls `trial.notice`, and applies the remedy. */
  run(site: Site, trial: Trial): Promise<void>;
  /** Ends the condition after a failure, if it would disturb later troubles. */
  cleanUp?(site: Site): Promise<unknown>;
}

const POLL_MS = 2 * SECOND_MS;

export function nameOf({ kind, variant }: Trouble): string {
  return variant === undefined ? kind : `${kind}.${variant}`;
}

export class Trial {
  readonly trouble: Trouble;
  /** From the condition to the receipt of its notification. */
  noticedMs: number | undefined;
  /** From the end of the remedy until the problem is no longer open. */
  closedMs: number | undefined;
  failure: string | undefined;
  readonly #inbox: Inbox;
  readonly #progress: Progress;
  #step = "causing it";

  constructor(trouble: Trouble, inbox: Inbox, progress: Progress) {
    this.trouble = trouble;
    this.#inbox = inbox;
    this.#progress = (line) => progress(`${nameOf(trouble)}: ${line}`);
  }

  /** A failure is a result, so that the other trials go on. */
  async run(site: Site): Promise<void> {
    try {
      await this.trouble.run(site, this);
      if (this.closedMs === undefined) await this.waitUntilClosed(site);
    } catch (error) {
      this.fail(error);
      await this.trouble.cleanUp?.(site).catch((cause: unknown) => this.#progress(String(cause)));
    }
  }

  fail(error: unknown): void {
    const failure = `failed while ${this.#step}: ${(error as Error).message}`;
    this.failure ??= failure;
    this.#progress(failure);
  }

  /** Waits for the notification. @param sinceMs when the condition began */
  async notice(sinceMs: number): Promise<void> {
    this.#step = "waiting for its notification";
    await waitUntil(
      () => Promise.resolve(this.received("problem.opened").length > 0),
      LIMIT_MS,
      SECOND_MS,
    );
    const { problem, receivedAtMs } = this.#first;
    assert(receivedAtMs >= sinceMs, "the notification follows its condition");
    this.noticedMs = receivedAtMs - sinceMs;
    this.#progress(
      `noticed after ${Math.round(this.noticedMs / SECOND_MS)} s: ${problem.Cause}. ${problem.Remedy}`,
    );
    this.#step = "applying its remedy";
  }

  /**
   * The commands of the notification's remedy that begin with these words, as a line for a shell.
   * @param values for placeholders such as FILE
   */
  advised(beginning: string, values: Readonly<Record<string, string>> = {}): string {
    const commands = [...this.#first.problem.Remedy.matchAll(/`([^`]+)`/g)]
      .map(([, command = ""]) => command)
      .filter((command) => command.startsWith(beginning));
    assert(commands.length > 0, `the remedy has a command "${beginning}"`);
    return commands.join(" && ").replaceAll(/\b[A-Z]{2,}\b/g, (name) => values[name] ?? name);
  }

  received(event: "problem.opened" | "problem.closed"): Notification[] {
    return this.#inbox.notifications.filter(
      (sent) => sent.event === event && this.concerns(sent.problem),
    );
  }

  concerns({ Kind, Subject }: Problem): boolean {
    const { trouble } = this;
    const isSubject = trouble.isSubject?.(Subject.Name) ?? Subject.Name === trouble.subject;
    return Kind === trouble.kind && isSubject;
  }

  expects(problem: Problem): boolean {
    const { kind, subject } = this.trouble.alsoOpens ?? {};
    return this.concerns(problem) || (problem.Kind === kind && problem.Subject.Name === subject);
  }

  get #first(): Notification {
    const [first] = this.received("problem.opened");
    assert(first !== undefined, "the problem has been noticed");
    return first;
  }

  /** This asks the API, because the notification of the end may wait for a minute to be sent with others. */
  async waitUntilClosed(site: Site): Promise<void> {
    this.#step = "waiting for it to close";
    const remediedMs = Date.now();
    const isClosed = async (): Promise<boolean> => {
      const { Open } = await site.api.request("GET /skep/v1/problems");
      return !Open.some((problem) => this.concerns(problem));
    };
    await waitUntil(isClosed, LIMIT_MS, POLL_MS);
    this.closedMs = Date.now() - remediedMs;
    this.#progress(`closed ${Math.round(this.closedMs / SECOND_MS)} s after its remedy`);
  }
}
