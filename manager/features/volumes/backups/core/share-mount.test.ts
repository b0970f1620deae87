import { expect, test } from "vitest";

import { shareProblem } from "./share-mount.js";

const OTHERS = `
70 60 8:1 /var/lib/docker/containers/c/hostname /etc/hostname rw - ext4 /dev/sda1 rw
71 60 0:50 /files/backups /repository rw - nfs4 nas:/ rw
`;

test.each([
  ["local", "0:50 /uploads /volume ro master:1 - nfs4", /^$/],
  ["local", "0:50 /file /volume ro - nfs4", /^$/],
  ["local", "0:51 / /volume ro - fuse.glusterfs", /^$/],
  ["san", "8:16 / /volume ro - ext4", /^$/],
  ["local", "8:16 /share /volume ro shared:2 master:1 - xfs", /not mounted.*xfs/],
  ["san", "8:1 /var/lib/docker/plugins/p /volume ro - ext4", /not mounted/],
  ["local", "0:50 / /elsewhere ro - nfs4", /not mounted/],
  ["local", "0:50 /files /volume ro - nfs4", /contains the repository/],
  ["local", "0:50 / /volume ro - nfs4", /contains the repository/],
])("a volume of the driver %s with the mount %s", (Name, line, problem) => {
  const share = { VolumeOptions: { DriverConfig: { Name } } };
  expect(shareProblem(`${OTHERS}72 60 ${line} source rw\n`, "/volume", share) ?? "").toMatch(
    problem,
  );
});
