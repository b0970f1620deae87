/** Errors in the form of the OCI Distribution Specification, which engines show to their users. */
import type { IncomingMessage, ServerResponse } from "node:http";

import type { ClusterError, ErrorCode } from "../errors/cluster-error.js";
import { RegistryError } from "../errors/registry-error.js";
import { STATUS_OF } from "../errors/status-codes.js";
import { sendJson } from "../http-proxy.js";

/** The errors that a retry cannot cure. Engines give up at these codes, and repeat the request after any other. */
const FINAL: Partial<Record<ErrorCode, readonly [status: number, code: string]>> = {
  "invalid-argument": [400, "DENIED"],
  "failed-precondition": [403, "DENIED"],
  "too-large": [413, "DENIED"],
  "permission-denied": [403, "DENIED"],
  "not-a-manager": [403, "DENIED"],
  locked: [403, "DENIED"],
  unauthenticated: [401, "UNAUTHORIZED"],
  "not-found": [404, "MANIFEST_UNKNOWN"],
};

/** The rest of the request is read first: an engine that is still sending would miss the answer. */
export function sendRegistryError(
  request: IncomingMessage,
  response: ServerResponse,
  error: Pick<ClusterError, "code" | "message">,
): void {
  const { code: kind, message } = error;
  const [status, code] =
    error instanceof RegistryError
      ? [error.httpStatus, error.registryCode]
      : (FINAL[kind] ?? [STATUS_OF[kind].http, "UNAVAILABLE"]);
  // Engines read `errors`, and clients of Docker's API read `message`.
  const send = (): void => sendJson(response, status, { errors: [{ code, message }], message });
  if (response.headersSent) response.destroy();
  else if (request.complete) send();
  else request.once("end", send).resume();
}

/** Reads the answer of a registry that has refused a request. */
export async function refusalOf(answer: AsyncIterable<Buffer>): Promise<string> {
  let text = "";
  for await (const chunk of answer) text += chunk.toString();
  return (JSON.parse(/^\{.*\}$/.exec(text.trim())?.[0] ?? "{}") as Partial<Error>).message ?? text;
}
