/** How a remedy names a node in a command. */
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import type { StoreView } from "../../../../store/core/view.js";

/** A host chooses its own name, and users paste remedies into a shell. */
const PLAIN_NAME = /^\w[\w.-]*$/;

/**
 * Returns a function that gives a node's hostname if that is unique and safe in a shell, and
 * otherwise its id. A host that has joined again shares its name with its former node.
 */
export function nodeArguments(view: StoreView): (node: Node) => string {
  const counts = new Map<string, number>();
  for (const name of view.nodes().map(nodeHostname)) counts.set(name, (counts.get(name) ?? 0) + 1);
  return (node) => {
    const name = nodeHostname(node);
    return counts.get(name) === 1 && PLAIN_NAME.test(name) ? name : node.id;
  };
}
