import { expect, test } from "vitest";

import { canReachNetwork, isOnNetwork } from "../../../shared/model/volumes/host-directories.js";
import { networkMounts } from "./network-mounts.js";

const MOUNTINFO = String.raw`
22 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
23 22 0:30 / /proc/sys/fs/binfmt_misc rw - autofs systemd-1 rw
30 22 0:40 / /mnt/nfs rw shared:9 master:2 - autofs systemd-1 rw
31 30 0:41 / /mnt/nfs rw - nfs4 files:/export rw
32 31 8:2 / /mnt/nfs/scratch rw - xfs /dev/sdb rw
33 22 0:42 / /mnt/my\040files rw - fuse.glusterfs localhost:/files rw
34 22 0:43 / /mnt/pool rw - fuse.mergerfs a:b rw
35 22 0:44 / /mnt/idle rw - autofs systemd-1 rw
36 22 0:45 / /var/lib/docker/volumes/share/_data rw - cifs //files/share rw
`;

test.each([
  ["/mnt/nfs", true, true],
  ["/mnt/nfs/app", true, true],
  ["/mnt/my files/app", true, true],
  ["/mnt/idle/app", false, true],
  ["/mnt/nfs/scratch/app", false, false],
  ["/mnt/nfs2", false, false],
  ["/mnt/pool/app", false, false],
  ["/mnt", false, false],
  ["/var/lib/docker/volumes/share/_data", false, false],
])("%s is on a network file system: %s; it may be after an access: %s", (path, is, mayBe) => {
  const description = { NetworkMounts: networkMounts(MOUNTINFO) };
  expect([isOnNetwork(description, path), canReachNetwork(description, path)]).toEqual([is, mayBe]);
});
