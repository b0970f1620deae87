/** Loads dumps and runs checks in copies of their services, on restored volumes. */
import type { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { serviceName } from "../../shared/model/service.js";
import type { StandIn } from "./core/policy-commands.js";
import { shellCommand } from "./core/shell-command.js";
import { CommandFailedError, valuesToMask } from "./helper-commands.js";
import {
  createHelper,
  HelperFailedError,
  type HelperSpec,
  removeHelpers,
  untilRunning,
} from "./helper-services.js";
import { StartingCopy } from "./starting-copy.js";
import type { Work } from "./work.js";

export interface StandInCalls {
  readonly dumpOf: (key: string) => AsyncIterable<Uint8Array>;
  /** Gets the failures that the backup may have caused. If it throws, `close` removes the copy. */
  readonly onFailure: (key: string, error: FailedPreconditionError) => void;
}

/** The copy has stopped when this resolves. */
export async function runStandIn(work: Work, standIn: StandIn, calls: StandInCalls): Promise<void> {
  await removeHelpers(work, [await startStandIn(work, standIn, calls)]);
}

/** The copy has run its commands when this resolves, and goes on running. */
export async function startStandIn(
  work: Work,
  { commands, service, template }: StandIn,
  { dumpOf, onFailure }: StandInCalls,
  naming: Pick<HelperSpec, "name"> = {},
): Promise<ServiceId> {
  const name = `the copy of ${serviceName(service.frame)}`;
  work.onStep(`starting ${name}`);
  const spec = { key: commands[0].key, purpose: "service", template, loginOf: service.id } as const;
  const id = await createHelper(work, { ...spec, ...naming });
  let copy: StartingCopy | undefined;
  for (const { key, kind, line } of commands) {
    try {
      const container = await untilRunning(work, id, name);
      copy ??= await StartingCopy.of(work, container, template);
      work.onStep(kind === "load" ? "loading the dump" : "checking");
      const command = {
        command: shellCommand(line),
        variables: valuesToMask(work, template, line),
      };
      if (kind === "load")
        await copy.load({ ...command, title: "loading the dump" }, () => dumpOf(key));
      else await copy.check({ ...command, title: "the check" });
    } catch (error) {
      if (!(error instanceof CommandFailedError || error instanceof HelperFailedError)) throw error;
      onFailure(key, error);
    }
  }
  return id;
}
