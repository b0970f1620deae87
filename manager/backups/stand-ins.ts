/** Loads dumps and runs checks in copies of their services, on restored volumes. */
import type { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { serviceName } from "../../shared/model/service.js";
import type { StandIn } from "./core/policy-commands.js";
import { shellCommand } from "./core/shell-command.js";
import { ADD_START_CHECK, hasStartCheck } from "./core/start-check.js";
import { CommandFailedError, run, valuesToMask } from "./helper-commands.js";
import { createHelper, HelperFailedError, removeHelpers, untilRunning } from "./helper-services.js";
import type { Work } from "./work.js";

export interface StandInCalls {
  readonly dumpOf: (key: string) => AsyncIterable<Uint8Array>;
  /** Gets the failures that the backup may have caused. If it throws, `close` removes the copy. */
  readonly onFailure: (key: string, error: FailedPreconditionError) => void;
}

/** The copy has stopped when this resolves. */
export async function runStandIn(
  work: Work,
  { commands, service, template }: StandIn,
  { dumpOf, onFailure }: StandInCalls,
): Promise<void> {
  const name = `the copy of ${serviceName(service.frame)}`;
  work.onStep(`starting ${name}`);
  const spec = { key: commands[0].key, purpose: "service", template, loginOf: service.id } as const;
  const id = await createHelper(work, spec);
  for (const { key, kind, line } of commands) {
    try {
      const container = await untilRunning(work, id, name);
      work.onStep(kind === "load" ? "loading the dump" : "checking");
      await run(work, container, {
        command: shellCommand(line),
        variables: valuesToMask(work, template, line),
        ...(kind === "load"
          ? { title: "loading the dump", input: dumpOf(key) }
          : { title: "the check" }),
      });
    } catch (error) {
      if (!(error instanceof CommandFailedError || error instanceof HelperFailedError)) throw error;
      if (kind === "load" && error instanceof CommandFailedError && !hasStartCheck(template))
        error.message += `; if the server had not started yet, ${ADD_START_CHECK}`;
      onFailure(key, error);
    }
  }
  await removeHelpers(work, [id]);
}
