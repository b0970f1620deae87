/** Docker's API has no warnings in its answers to updates of the cluster and of nodes, so `/info` has them. */
import { nodeHostname } from "../../../../shared/model/node.js";
import {
  labelWarnings,
  namedLabelWarnings,
} from "../../../../shared/settings/core/check-labels.js";
import type { StoreView } from "../../../store/core/view.js";

export function ignoredLabels(view: StoreView): string[] {
  const nodes = view
    .nodes()
    .map((node) => ({ Name: nodeHostname(node), Labels: node.spec.Labels }));
  return [
    ...labelWarnings("cluster", view.cluster()?.spec.Labels),
    ...namedLabelWarnings("node", nodes),
  ];
}
