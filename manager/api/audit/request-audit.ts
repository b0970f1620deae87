/** Decides which requests the audit log has besides the changes of the state. */
import type { IncomingMessage, ServerResponse } from "node:http";

import { auditedClient, clientOf, isLocalClient } from "../access/api-client.js";
import { ownerOf } from "../core/route-owner.js";
import { asRouted, type RouteRules } from "../core/route-rules.js";
import type { AuditRecorder } from "./audit-recorder.js";
import { changingRequest, refusedRequest } from "./core/observed-requests.js";

const UNAUTHORIZED = 401;
const FORBIDDEN = 403;
const SWITCHED_PROTOCOLS = 101;

/** A request with the path that the client asked for, without its version. */
export interface AnsweredRequest {
  readonly path: string;
  /** The request is about the container of a task. */
  readonly isForTask: boolean;
}

export class RequestAudit {
  readonly #recorder: Pick<AuditRecorder, "add">;
  readonly #rules: RouteRules;

  constructor(recorder: Pick<AuditRecorder, "add">, rules: RouteRules) {
    this.#recorder = recorder;
    this.#rules = rules;
  }

  observe(request: IncomingMessage, response: ServerResponse, answered: AnsweredRequest): void {
    response.once("finish", () => this.#record(request, answered, response.statusCode));
  }

  /** A connection such as that of `docker attach` has no response that finishes. */
  upgraded(request: IncomingMessage, answered: AnsweredRequest): void {
    this.#record(request, answered, SWITCHED_PROTOCOLS);
  }

  #record(request: IncomingMessage, { isForTask, path }: AnsweredRequest, status: number): void {
    const { method = "GET" } = request;
    const client = auditedClient(request);
    if (status === UNAUTHORIZED || status === FORBIDDEN) {
      const isUnknown = status === UNAUTHORIZED && !isLocalClient(clientOf(request));
      // All attempts of an unauthenticated client share one entry.
      const tried = isUnknown ? { method: "connect", path: "" } : { method, path };
      this.#recorder.add(refusedRequest(client, tried.method, tried.path));
      return;
    }
    const owner = ownerOf(path);
    // What root does with the engine of its own host, it could do without the API as well.
    if (owner === "engine" && !isForTask && isLocalClient(clientOf(request))) return;
    // The entry's action comes from the path, so it must be the path that was executed.
    const routedPath = owner === "skep" ? asRouted(path) : path;
    if (owner === "skep" && !this.#rules.auditsRequest(method, routedPath)) return;
    const entry = changingRequest(client, { method, path: routedPath }, status);
    if (entry !== undefined) this.#recorder.add(entry);
  }
}
