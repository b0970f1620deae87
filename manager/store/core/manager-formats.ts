/** Which format of the state all managers can read, by the releases that their nodes announced. */
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { type Node, nodeHostname, readableFormat, releaseOf } from "../../../shared/model/node.js";
import type { StoreView } from "./view.js";

/** The format of the state that has the table of records. */
export const RECORDS_FORMAT = 9;

export function isReadableByManagers(view: StoreView, format: number): boolean {
  return olderManagers(view, format).length === 0;
}

/** Whether the change of a node has upgraded, demoted or removed the last manager that could not read the format. */
export function becameReadable(view: StoreView, before: Node | undefined, format: number): boolean {
  return (
    before !== undefined && isOlderManager(before, format) && isReadableByManagers(view, format)
  );
}

/** @throws FailedPreconditionError naming the managers that cannot read the format. */
export function checkReadableByManagers(view: StoreView, format: number): void {
  const older = olderManagers(view, format);
  if (older.length === 0) return;
  const names = older.map(
    (node) =>
      `${nodeHostname(node)} (${node.description ? releaseOf(node.description) : "not connected yet"})`,
  );
  throw new FailedPreconditionError(
    `this needs a newer release of Skep on every manager; update ${names.join(", ")} first`,
  );
}

function olderManagers(view: StoreView, format: number): Node[] {
  return view.nodes().filter((node) => isOlderManager(node, format));
}

function isOlderManager(node: Node, format: number): boolean {
  return node.manager !== undefined && readableFormat(node) < format;
}
