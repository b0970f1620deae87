/** Starts copies of services on restored volumes, and loads dumps and runs checks in them. */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import type { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { CommandFailedError } from "../../../dispatcher/node-access/tunnels/container-commands.js";
import type { CopyPlan } from "./core/policy-commands.js";
import type { JobContext } from "./job-context.js";
import { createHelper, HelperFailedError, untilRunning } from "./operation-helpers.js";
import { policyCommand } from "./policy-command.js";
import { StartingCopy } from "./starting-copy.js";

interface ServiceCopySpec {
  readonly key: string;
  readonly service: Service;
  readonly template: TaskSpec;
  readonly name: string | undefined;
}

export interface CopyOptions {
  readonly dumpOf: (key: string) => AsyncIterable<Uint8Array>;
  /** Receives the failures that the backup may have caused. If it throws, the storage's `close` removes the copy. */
  readonly onFailure: (key: string, error: FailedPreconditionError) => void;
  /** The name of a copy that outlives its operation. */
  readonly name?: string;
}

/** The copy is a helper of the operation. It pulls its image with the login of the original. */
export function createServiceCopy(
  context: JobContext,
  { service, ...spec }: ServiceCopySpec,
): Promise<ServiceId> {
  return createHelper(context, { ...spec, purpose: "service", loginOf: service.id });
}

/** When this resolves, the copy has run its commands and is still running. */
export async function runInServiceCopy(
  context: JobContext,
  { commands, service, template }: CopyPlan,
  { dumpOf, name, onFailure }: CopyOptions,
): Promise<ServiceId> {
  const copyTitle = `the copy of ${serviceName(service.frame)}`;
  context.onStep(`starting ${copyTitle}`);
  const id = await createServiceCopy(context, { key: commands[0].key, service, template, name });
  let copy: StartingCopy | undefined;
  for (const { key, kind, line } of commands) {
    try {
      const container = await untilRunning(context, id, copyTitle);
      copy ??= await StartingCopy.of(context, container, template);
      const view = context.store.committed;
      if (kind === "load") {
        context.onStep("loading the dump");
        const load = policyCommand(view, { title: "loading the dump", line, template });
        await copy.load(load, () => dumpOf(key));
      } else {
        context.onStep("checking");
        await copy.check(policyCommand(view, { title: "the check", line, template }));
      }
    } catch (error) {
      if (!(error instanceof CommandFailedError || error instanceof HelperFailedError)) throw error;
      onFailure(key, error);
    }
  }
  return id;
}
