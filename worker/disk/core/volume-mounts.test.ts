import { expect, test } from "vitest";

import { volumeMounts } from "./volume-mounts.js";

test("only writable local disks of volumes are watched", () => {
  const mounts = `/dev/sda1 / ext4 rw,relatime 0 0
/dev/sdb /my\\040docker/volumes/db/_data xfs rw,noatime 0 0
/dev/sdc /my\\040docker/volumes/archive/_data ext4 ro 0 0
:/export /my\\040docker/volumes/uploads/_data nfs4 rw 0 0
pool/1 /my\\040docker/zfs/graph/1 zfs rw 0 0
`;
  expect(volumeMounts(mounts, ["/my docker"])).toEqual(["/my docker/volumes/db/_data"]);
});
