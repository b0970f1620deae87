/** Refuses operators the containers of tasks that have access to their host. */
import { PermissionDeniedError } from "../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import type { Task } from "../../../shared/model/task.js";
import { hostAccessOf } from "../../dispatcher/node-access/host-access.js";
import { taskName } from "../../orchestration/explain/core/task-name.js";
import type { StoreView } from "../../store/core/view.js";
import { checkNotHelper } from "../access/check-tasks.js";

/** @throws PermissionDeniedError */
export function checkConfined(view: StoreView, task: Task): void {
  checkNotHelper(view.service(task.serviceId), { role: "operator" });
  const revision = view.revision(task.serviceId, task.revision);
  // Without its template nothing is known about the task.
  const access = revision === undefined ? "are unknown" : hostAccessOf(revision.template);
  if (access === undefined) return;
  throw new PermissionDeniedError(
    `the container of ${taskName(view, task)} needs the role admin: the service's tasks ${access}`,
  );
}

/**
 * Checks the request to create a command, and returns the body for the engine. Like the engine, the check ignores
 * the case of names.
 * @throws PermissionDeniedError the command would have the host's devices and all capabilities
 */
export function unprivilegedExec(text: string): string {
  const fields = parseObject(text);
  const isPrivileged = Object.entries(fields).some(
    ([name, value]) => name.toLowerCase() === "privileged" && value !== false,
  );
  if (isPrivileged) throw new PermissionDeniedError("exec --privileged needs the role admin");
  return JSON.stringify(fields);
}

/** @throws MalformedRequestError */
function parseObject(text: string): object {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === "object" && value !== null) return value;
  } catch {
    // The same message for anything else than an object.
  }
  throw new MalformedRequestError("invalid JSON: expected an object");
}

/** The number of ids that are kept. A command is started within milliseconds, and later only its terminal's size changes. */
const KEPT = 1_000;

/**
 * The commands that operators began in containers without access to their host. `inspect` shows the
 * ids of all commands, and an operator could otherwise take over one that an administrator has just
 * created in another container.
 */
export class ConfinedExecs {
  /** Oldest first. */
  readonly #ids = new Set<string>();

  add(id: string): void {
    this.#ids.add(id);
    const [oldest = ""] = this.#ids;
    if (this.#ids.size > KEPT) this.#ids.delete(oldest);
  }

  /** @throws PermissionDeniedError */
  check(id: string): void {
    if (this.#ids.has(id)) return;
    throw new PermissionDeniedError(
      `exec ${id} needs the role admin: no operator has created it on this manager`,
    );
  }
}
