/** Explains why a volume has no standby. */
import { nodeHostname } from "../../../../../../shared/model/node.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { adviseStart } from "../../../../../scheduling/volumes/core/lookup/advice.js";
import { mayBeOutdated } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import { blockingOperationOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { setOf } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import {
  isConversion,
  nounOf,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { homeOf, slotsOf } from "../copies.js";
import { imageRefusal, serviceRefusal } from "../nodes/service-fit.js";
import { startableStandby } from "../steps/standby-moment.js";
import {
  candidates,
  chooseStandby,
  hasSnapshots,
  isInMaintenance,
  newStandbyRefusal,
  standbyRefusal,
} from "./choose-standby.js";
import { conversionRefusal, failedConversions, needsConversion } from "./convert.js";

/** How many nodes a sentence describes. */
const REASONS_SHOWN = 3;

/**
 * Why the volume has no standby on which its services could start, as a sentence without a full stop.
 * Undefined if it has one, or should have none. It says nothing about the standby's age.
 */
export function standbyOutlook(view: StoreView, key: string): string | undefined {
  const set = setOf(view, key).filter(({ standby }) => standby.isEnding !== true);
  const volume = set.find((member) => member.key === key);
  if (volume === undefined) return undefined;
  const { node: recorded } = volume.standby;
  if (recorded !== undefined) {
    const node = view.node(recorded.id);
    if (node === undefined) return `node ${recorded.hostname} was removed`;
    return standbyRefusal(view, set, node) ?? startRefusal(view, groupOf(view, key));
  }
  const copy = currentCopy(volume);
  if (copy === undefined) return "no node has a current copy of it";
  const home = homeOf(view, volume);
  if (home === undefined)
    return `its copy on node ${copy.hostname} is out of reach${describeFormer(view, volume)}`;
  if (mayBeOutdated(view, volume)) return "the restored state still awaits a node";
  const running = blockingOperationOf(view, key);
  if (isConversion(running))
    return `it is being moved into the pool of node ${copy.hostname} (${running.step})`;
  if (needsConversion(view, volume)) {
    const [failure] = failedConversions(volume);
    const reason =
      conversionRefusal(view, groupOf(view, key), home) ??
      (failure ? `the last attempt has failed: ${failure.message}` : "its move is about to begin");
    return `it is not in the pool yet: ${reason}`;
  }
  if (running !== undefined && running.operation !== "backup" && running.operation !== "verify")
    return `a ${nounOf(running)} of it is running`;
  return describeChoice(view, set);
}

function describeFormer(view: StoreView, volume: Volume): string {
  const former = startableStandby(view, volume);
  if (former === undefined) return "";
  return `; to start its former standby on ${nodeHostname(former.node)}, run ${adviseStart(view, volume, former.node)}`;
}

/** A takeover refuses these on any node. A volume without services has nothing to start. */
function startRefusal(view: StoreView, group: readonly Volume[]): string | undefined {
  if (slotsOf(view, group).length === 0) return undefined;
  return serviceRefusal(view, group) ?? imageRefusal(view, group);
}

function describeChoice(view: StoreView, set: readonly Volume[]): string {
  const nodes = candidates(view, set);
  const chosen = chooseStandby(view, set);
  if (chosen === undefined) {
    const reasons = nodes.slice(0, REASONS_SHOWN).map((node) => newStandbyRefusal(view, set, node));
    return `no node can be its standby: ${reasons.join("; ") || "there is no other node"}`;
  }
  const away = nodes.find(
    (node) => isInMaintenance(view, node) && set.some((volume) => hasSnapshots(node, volume)),
  );
  const choice = `node ${nodeHostname(chosen)} becomes its standby`;
  return away === undefined
    ? choice
    : `${choice}, unless node ${nodeHostname(away)} returns from its maintenance within minutes`;
}
