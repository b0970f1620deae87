/** Follows the volumes to which a deployment has given a standby, or a new one by moving them. Their first transfer may outlast the deployment. */
import { MINUTE_MS } from "../../shared/core/time.js";
import type { StandbyStatus } from "../../shared/docker-api/volume.js";
import { standbySummary, standbyTrouble } from "../../shared/model/standby/standby-words.js";
import { printable } from "../../shared/printable-text.js";
import { type CommandContext, printLine } from "../context.js";
import { unless } from "../optional-answer.js";
import { Poller } from "../output/progress/poller.js";

/** A large volume takes longer to copy than a deployment should wait. */
const WAIT_LIMIT_MS = 2 * MINUTE_MS;

interface NewStandby {
  readonly key: string;
  readonly standby: StandbyStatus;
}

/**
 * The release is deployed in any case, so a standby that fails does not fail the command.
 * @param names the names or keys of the volumes
 * @param print gets the progress and the good news. Anything else is a warning.
 */
export async function awaitNewStandbys(
  context: CommandContext,
  names: readonly string[],
  print: (line: string) => void,
): Promise<void> {
  if (names.length === 0) return;
  const { clock, stderr } = context;
  const untilMs = clock.nowMs() + WAIT_LIMIT_MS;
  const poller = new Poller(context);
  let standbys = await readStandbys(context, names);
  if (standbys?.some(isUnderWay))
    print(`Making the standby of ${standbys.map(({ key }) => key).join(", ")}`);
  while (standbys?.some(isUnderWay) && clock.nowMs() < untilMs) {
    poller.backOff();
    await poller.wait(untilMs);
    standbys = await readStandbys(context, names);
  }
  if (standbys === undefined)
    printLine(stderr, "The state of the new standbys is unknown: see `skep volume ls`.");
  for (const { key, standby } of standbys ?? []) {
    const trouble = standbyTrouble(standby);
    if (standby.State === "current" && trouble === undefined) {
      print(printable(`Volume ${key} has a standby on ${standby.Hostname ?? ""}`));
      continue;
    }
    const state = trouble ?? `has no current standby yet (${standbySummary(standby)})`;
    const outlook = isUnderWay({ key, standby }) ? "That goes on in the cluster; see" : "See";
    printLine(stderr, printable(`Volume ${key} ${state}. ${outlook} \`skep volume ls\`.`));
  }
}

async function readStandbys(
  { client }: CommandContext,
  names: readonly string[],
): Promise<NewStandby[] | undefined> {
  const volumes = await unless("failed", client.request("GET /skep/v1/volume-status"));
  return volumes?.flatMap(({ Key: key, Name, Standby: standby }) =>
    standby !== undefined && (names.includes(Name) || names.includes(key))
      ? [{ key, standby }]
      : [],
  );
}

function isUnderWay({ standby: { Reason, State } }: NewStandby): boolean {
  return State === "preparing" || (State === "copying" && Reason === undefined);
}
