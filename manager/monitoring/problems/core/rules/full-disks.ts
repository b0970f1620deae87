/**
 * Finds the hosts whose disks are short of space or inodes, although their agents have cleaned
 * them.
 */
import { shellWord } from "../../../../../shared/core/shell-word.js";
import type { DiskShortage } from "../../../../../shared/docker-api/node-spec.js";
import { isDown, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import type { CoreFinding, RuleInput } from "../finding.js";

const WORST_FIRST = ["full", "nearly-full", "filling"] as const;

const CONDITIONS = {
  space: {
    full: "is full",
    "nearly-full": "is nearly full",
    filling: "will be full within a day at the present rate",
  },
  inodes: {
    full: "has run out of inodes",
    "nearly-full": "has few inodes left",
    filling: "will run out of inodes within a day at the present rate",
  },
};

/**
 * The last report of a node that is down is still a warning, because the disk may be the reason.
 */
export function findFullDisks({ view }: Pick<RuleInput, "view">): CoreFinding[] {
  return view
    .nodes()
    .map(judgeDisks)
    .filter((finding) => finding !== undefined);
}

function judgeDisks(node: Node): CoreFinding | undefined {
  // An agent of release 0.4.0 reports only `Full`.
  const { Full: refusal, Shortages = [] } = node.description?.Disk ?? {};
  if (refusal === undefined && Shortages.length === 0) return undefined;
  const name = nodeHostname(node);
  const shortages = Shortages.toSorted(
    (a, b) => WORST_FIRST.indexOf(a.Level) - WORST_FIRST.indexOf(b.Level),
  );
  const [worst] = shortages;
  const isFull = worst === undefined || worst.Level === "full";
  const conditions = shortages.map(
    ({ Level, Path, Resource }) => `the disk of ${Path} ${CONDITIONS[Resource][Level]}`,
  );
  const condition = conditions.join(", and ") || (refusal ?? "");
  return {
    kind: "node.disk",
    subject: { Type: "node", Name: name },
    severity: isFull && !isDown(node) ? "critical" : "warning",
    cause:
      refusal === undefined
        ? `On host ${name}, ${condition}`
        : `Host ${name} takes no new tasks, because ${condition}`,
    remedy: describeRemedy(node, worst),
  };
}

/** Skep has already removed its own files, so each step concerns the user's files. */
function describeRemedy(node: Node, shortage: DiskShortage | undefined): string {
  const sentences = [
    `On ${nodeHostname(node)}, \`${listingCommand(shortage)}\` shows what fills the disk.`,
  ];
  // The listing shows the files of a container only under the id of its layer.
  if (shortage?.HasImages === true)
    sentences.push("`sudo docker ps --all --size` shows what each container has written.");
  if (shortage?.Level === "filling") sentences.push("Stop what grows there, or enlarge the disk.");
  else sentences.push("Delete what you do not need, or enlarge the disk.");
  if (shortage?.HasImages !== false && shortage?.Level !== "filling")
    sentences.push(
      "A stopped container keeps its files until you run `sudo docker rm CONTAINER`.",
      "`sudo docker image prune --force` and `sudo docker builder prune --all --force` remove what earlier builds have left.",
    );
  if (Object.keys(node.description?.Volumes ?? {}).length > 0)
    sentences.push(
      "`skep volume ls` lists the volumes that you can move, and the kept copies that you can remove.",
    );
  return sentences.join(" ");
}

function listingCommand(shortage: DiskShortage | undefined): string {
  if (shortage === undefined) return "sudo docker system df --verbose";
  const unit = shortage.Resource === "inodes" ? "--inodes" : "-h";
  // This depth reaches a volume in /var/lib/docker/volumes.
  return `sudo du -x ${unit} -d 5 ${shellWord(shortage.MountPoint)} | sort -h | tail -n 20`;
}
