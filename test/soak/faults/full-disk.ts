/** A file takes all the room on the disk that has a host's images, volumes and Raft log. */
import type { StepKind } from "../step.js";
import { faultStep } from "./fault.js";

/** `/run/disk` is the host's own small file system. On any other, the script fails and fills nothing. */
const FILLER = "/run/disk/filler";
const FILL = `
  mountpoint --quiet /run/disk
  mkdir ${FILLER}
  for size in 1G 64M 4M 256K 4K; do
    count=0
    while fallocate --length $size ${FILLER}/$size-$count; do count=$((count + 1)); done
  done`;

export const fullDisk: StepKind = (choices) =>
  faultStep(choices, {
    title: "the disk of HOST is full",
    refuses: "some",
    stopsWrites: true,
    // The file of a pool is allocated in full.
    tasks: "go on",
    problem: (host) => `node.disk ${host}`,
    async begin({ hosts }, host) {
      await hosts.run(host, FILL);
      return () => hosts.run(host, `rm -r ${FILLER}`);
    },
  });
