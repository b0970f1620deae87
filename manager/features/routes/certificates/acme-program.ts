/**
 * Runs one request of `acme-main.ts`. A process of its own can be killed at any moment, can trust
 * other roots, and leaves neither its library nor `fetch` in the manager's memory.
 */
import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { MINUTE_MS } from "../../../../shared/core/time.js";
import type { FailedAttempt } from "./core/attempts.js";
import type { RenewalAnswer } from "./core/renewal-info.js";

interface Account {
  readonly url: string;
  readonly keyPem: string;
}

export interface AcmeRequests {
  readonly register: {
    readonly email: string;
    readonly binding?: { readonly kid: string; readonly hmacKey: string };
  };
  readonly contact: { readonly account: Account; readonly email: string };
  readonly order: {
    readonly account: Account;
    readonly host: string;
    /** The id of the certificate that is renewed. */
    readonly replaces?: string | undefined;
    /** An earlier attempt may have created the order. */
    readonly isRepeated: boolean;
  };
  readonly complete: {
    readonly account: Account;
    readonly host: string;
    readonly url: string;
    readonly keyPem: string;
  };
  readonly renewal: { readonly ids: readonly string[] };
}

export interface AcmeResults {
  readonly register: Account & { readonly suffix: string };
  readonly contact: { readonly email: string };
  readonly order: { readonly url: string };
  readonly complete: { readonly chainPem: string };
  /**
   * The answers are in the order of the ids. There are none if the directory has no renewal
   * information.
   */
  readonly renewal: { readonly answers: readonly RenewalAnswer[] };
}

export type AcmeStep = keyof AcmeRequests;
export type AcmeRequest<Step extends AcmeStep> = AcmeRequests[Step] & {
  readonly step: Step;
  readonly directory: string;
};
/** `lost`: what the authority no longer accepts, so that it must be created again. */
export type AcmeFailure = FailedAttempt & { readonly lost?: "account" | "order" };
export type AcmeReply<Step extends AcmeStep> = AcmeResults[Step] | AcmeFailure;

/** An order that takes longer is continued by the next attempt. */
const TIMEOUT_MS = 2 * MINUTE_MS;

/** @throws the signal's reason, once the process has ended */
export async function callAcme<Step extends AcmeStep>(
  request: AcmeRequest<Step>,
  {
    program,
    roots,
    signal,
  }: { readonly program: string; readonly roots: string; readonly signal: AbortSignal },
): Promise<AcmeReply<Step>> {
  const folder = roots === "" ? undefined : await mkdtemp(join(tmpdir(), "skep-acme-"));
  try {
    const env = {
      ...process.env,
      ...(folder && { NODE_EXTRA_CA_CERTS: join(folder, "roots.pem") }),
    };
    if (folder) await writeFile(join(folder, "roots.pem"), roots);
    signal.throwIfAborted();
    const reply = await new Promise<string | AcmeFailure>((resolve) => {
      const options = { env, timeout: TIMEOUT_MS, killSignal: "SIGKILL" } as const;
      const child = execFile(process.execPath, [program], options, (error, stdout) => {
        signal.removeEventListener("abort", kill);
        if (error === null) return resolve(stdout);
        // What the program wrote may quote its input, which has keys.
        const problem = error.killed
          ? `${request.directory} did not finish within two minutes`
          : `the ACME client ${program} failed (${error.code ?? error.signal ?? ""})`;
        resolve({ kind: "unavailable", problem });
      });
      const kill = (): void => void child.kill("SIGKILL");
      signal.addEventListener("abort", kill);
      // The callback reports a program that ends before it has read its input.
      child.stdin?.on("error", () => undefined).end(JSON.stringify(request));
    });
    signal.throwIfAborted();
    return typeof reply === "string" ? (JSON.parse(reply) as AcmeReply<Step>) : reply;
  } finally {
    if (folder) await rm(folder, { recursive: true, force: true });
  }
}
