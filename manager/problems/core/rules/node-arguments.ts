/** How a remedy names a node in a command. */
import { shellWord } from "../../../../shared/core/shell-word.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { StoreView } from "../../../store/core/view.js";

/** A host that has joined again shares its name with its former node. Only the id selects one of them. */
export function nodeArguments(view: StoreView): (node: Node) => string {
  const counts = new Map<string, number>();
  for (const name of view.nodes().map(nodeHostname)) counts.set(name, (counts.get(name) ?? 0) + 1);
  return (node) => (counts.get(nodeHostname(node)) === 1 ? shellWord(nodeHostname(node)) : node.id);
}
