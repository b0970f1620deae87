/** Examples for volumes and their backups. */
export const DATA_EXAMPLES = [
  [
    "Keep backups in a bucket",
    "skep backup setup --password-file password --env-file s3.env s3:https://s3.example.com/shop-backups",
  ],
  [
    "Keep them on an SFTP server, after `ssh-keyscan nas > nas.keys`",
    "skep backup setup --password-file password --ssh-key id_ed25519 --known-hosts nas.keys sftp:backup@nas:/srv/shop",
  ],
  [
    'Back up all volumes with a policy, such as x-backup: { schedule: "@daily" }',
    "skep backup run",
  ],
  ["Return a volume to its newest backup", "skep backup restore shop_data"],
  [
    "Return it to the last backup before a time",
    "skep backup restore --at 2026-01-31T10:00:00 shop_data",
  ],
  [
    "Keep a WAL archive of Skep's PostgreSQL",
    "skep backup archive --password-file password --env-file s3.env shop_db-member s3:https://s3.example.com/shop-archive",
  ],
  [
    "Restore it as it was at a time, beside the live one",
    "skep backup restore --beside --at 14:32:07 shop_db-member",
  ],
  ["Make that copy the live database", "skep backup replace shop_db-member"],
  ["See which volumes have backups", "skep backup ls"],
  ["List the backups of one volume", "skep backup ls shop_data"],
  ["Test that the newest backup can be restored", "skep backup verify shop_data"],
  ["End a backup that takes too long", "skep backup cancel shop_data"],
  ["Replace the key with which nodes open the repository", "skep backup rotate-key"],
  ["See on which hosts the data is", "skep volume ls"],
  [
    "Move a volume to another host; its service stops for a moment",
    "skep volume move --to host3 --stop shop_data",
  ],
  ["Save a volume to a file", "skep volume backup shop_data data.tar"],
  ["Create a volume from that file", "skep volume restore --node host3 shop_data data.tar"],
  ["Give the data in a directory of a host a volume", "skep volume convert /srv/app"],
  ["End a move", "skep volume cancel shop_data"],
  ["Show the copies of a volume, and its past operations", "skep volume inspect shop_data"],
  [
    "Say which replica's data a copy has, if the problem volume.copies asks",
    "skep volume assign --copy 9d41be07 shop_data shop_db.2",
  ],
  ["Undo the last restore", "skep volume revert shop_data"],
  [
    "Go on with an old standby while the volume's host is down",
    "skep volume revert --standby shop_data",
  ],
  ["Delete a volume that no service uses, with its data", "skep volume rm --node host2 shop_data"],
] as const;
