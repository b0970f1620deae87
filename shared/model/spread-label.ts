/** Evaluates the descriptor of a `spread` placement preference. */
import type { Node } from "./node.js";

const LABEL = /^(node|engine)\.labels\.(.+)$/i;

/**
 * @param descriptor `node.labels.zone`, `engine.labels.rack`, `node.id` or `node.hostname`
 * @returns empty if the node has no such label; these nodes form a group of their own
 */
export function spreadValue(descriptor: string, node: Node): string {
  if (isPerNode(descriptor)) return node.id;
  const [, source = "", label] = LABEL.exec(descriptor) ?? [];
  if (label === undefined) return "";
  const isOfNode = source.toLowerCase() === "node";
  const labels = isOfNode ? node.spec.Labels : node.description?.Engine?.Labels;
  return labels?.[label] ?? "";
}

/** False if it puts all nodes into one group. */
export function hasSpreadEffect(descriptor: string): boolean {
  return isPerNode(descriptor) || LABEL.test(descriptor);
}

function isPerNode(descriptor: string): boolean {
  return ["node.id", "node.hostname"].includes(descriptor.toLowerCase());
}
