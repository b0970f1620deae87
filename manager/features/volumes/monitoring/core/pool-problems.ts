/** Finds the pools that run out of room, or cannot be used. */
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { isDown, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import {
  type Finding,
  keyOf,
  type RuleInput,
} from "../../../../monitoring/problems/core/finding.js";
import { allSets } from "../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { currentCopy } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";

type PoolFinding = Finding<"node.pool">;

export function findPoolProblems({ view }: Pick<RuleInput, "view">): PoolFinding[] {
  return view
    .nodes()
    .filter((node) => !isDown(node))
    .map((node) => poolFinding(view, node))
    .filter((finding) => finding !== undefined);
}

export function poolFindingKey(node: Node): string {
  return keyOf({ kind: "node.pool", subject: subjectOf(node) });
}

function subjectOf(node: Node): Finding["subject"] {
  return { Type: "node", Name: nodeHostname(node) };
}

function poolFinding(view: StoreView, node: Node): PoolFinding | undefined {
  const { Device, Error: error, Room } = node.description?.Pool ?? {};
  if (error === undefined && Room === undefined) return undefined;
  const host = nodeHostname(node);
  const own = allSets(view)
    .flat()
    .filter((volume) => currentCopy(volume)?.nodeId === node.id);
  const stacks = [...new Set(own.map(({ standby }) => standby.stack))].filter(Boolean);
  const common = { kind: "node.pool", subject: subjectOf(node), stacks } as const;
  // Only the services of a primary depend on the pool.
  const severity = own.length > 0 ? "critical" : "warning";
  if (error !== undefined)
    return {
      ...common,
      severity,
      cause: `The pool of ${host}, which has the volumes with a standby, cannot be used: ${error}`,
      remedy: `On ${host}, \`journalctl -u skepd\` and \`dmesg\` show the cause. See ${docsCommand("standbys")}.`,
    };
  const growth =
    Device === undefined
      ? `Free or enlarge the disk of ${host}, so that the pool can grow`
      : `Enlarge the disk ${Device} of ${host}`;
  return {
    ...common,
    severity: Room === "full" ? severity : "warning",
    cause:
      Room === "full"
        ? `The pool of ${host} is full, so its standbys fall behind, and writes to its volumes may fail`
        : `The pool of ${host}, which has the volumes with a standby, is nearly full and cannot grow`,
    remedy: `${growth}. Or delete files in its volumes, or the kept copies that \`skep volume ls\` shows there.`,
  };
}
