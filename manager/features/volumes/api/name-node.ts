/** The errors of connections to a node do not name it, and a user may not have chosen that node. */
import { UnavailableError } from "../../../../shared/errors/cluster-error.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";

export async function namingNode<T>(node: Node, answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (cause) {
    if (!(cause instanceof UnavailableError)) throw cause;
    throw new UnavailableError(`on node ${nodeHostname(node)}: ${cause.message}`, { cause });
  }
}
