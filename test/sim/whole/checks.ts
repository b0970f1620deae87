/** All checks of the cluster simulation. */
import { AddressCheck } from "./address-check.js";
import { AssignmentCheck } from "./assignment-check.js";
import type { Check, CheckContext } from "./check-context.js";
import { ContainerCheck } from "./container-check.js";
import { FenceCheck } from "./fence-check.js";
import { GenericsCheck } from "./generics-check.js";
import { minimumCheck } from "./minimums.js";
import { NetworkStateCheck } from "./network-state-check.js";
import { PlacementCheck } from "./placement-check.js";
import { ReadinessCheck } from "./readiness-check.js";
import { RestartCheck } from "./restart-check.js";
import { SlotCheck } from "./slot-check.js";
import { UpdateCheck } from "./update-check.js";

export function checksOf(context: CheckContext): readonly Check[] {
  AssignmentCheck.attach(context);
  return [
    new UpdateCheck(context),
    minimumCheck(context),
    new SlotCheck(context),
    new PlacementCheck(context),
    new RestartCheck(context),
    new ContainerCheck(context),
    new ReadinessCheck(context),
    new GenericsCheck(context),
    new FenceCheck(context),
    new AddressCheck(context),
    new NetworkStateCheck(context),
  ];
}
