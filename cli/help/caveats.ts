/**
 * What a command does not do. A command has an entry if a user could assume otherwise, and would lose data,
 * time or availability by that. `--help` prints the entry below the command's summary.
 * A key is the command's path without the name of the program.
 */
import { CLI_FEATURES } from "../features/features.js";

export const CAVEATS: Readonly<Record<string, string>> = {
  add: "It only writes files and deploys nothing, and the database has no backups until you run `skep backup setup`.",
  "backup rotate-key":
    "It does not change restic's master key, so anyone who has used the former key can still decrypt what they can download.",
  "backup run": "It does not back up volumes without a backup policy, or bind mounts.",
  "backup setup":
    "It does not choose volumes: only the cluster's state and the volumes with a policy (x-backup) get backups.",
  "backup restore":
    "It does not merge: without --beside, the live data then lacks what was written since the backup.",
  "backup replace":
    "It does not merge: the live data then lacks what was written since the time of the copy.",
  "backup verify":
    "If the policy has no check, it shows only that the backup restores, and not that the data is complete.",
  "cluster add":
    "It opens no port in a firewall, and by default moves no running task to the new hosts (see `skep service rebalance SERVICE`).",
  "cluster reboot":
    "It moves no volumes without --take-volumes, so a service is down while the host of its volume reboots.",
  "cluster remove":
    "It moves no volumes without --take-volumes, and does not erase them from the host's disk.",
  "cluster up": "It opens no port in a firewall, and sets up no backups or notifications.",
  "cluster upgrade":
    "It takes no backup first, and does not patch the hosts' systems (see `skep cluster reboot`).",
  cp: "A file that you copy into a container does not outlast its task, unless its path is in a volume.",
  deploy:
    "It copies no data from the named volumes on your machine, and without --prune it removes no service that the files no longer have.",
  drill:
    "The prediction does not test your DNS records, or whether your application connects again after a failover.",
  export: "The files have neither the data of secrets nor the content of volumes.",
  "node drain":
    "It moves no volumes without --take-volumes, so their tasks stop and wait for the node, and it does not wait without --wait or --take-volumes.",
  "node rm":
    "It moves no volumes, so a service whose volume is on the node starts empty, unless the volume has backups or a kept copy.",
  "service relocate":
    "It copies no data: the tasks start with the files that the node has, and the former node keeps its own.",
  "node update":
    "A drain moves no volumes, and making a node active again by default moves no task back (see `skep service rebalance SERVICE`).",
  "operation cancel": "It does not roll back what a deployment has already changed.",
  restart:
    "It does not apply edits of the Compose file (see `skep deploy`), and files outside of volumes do not outlast it.",
  rollback:
    "Without --restore-data, it restores no data and undoes no migration. It does not change your files, so the next deployment applies them again.",
  "route maintenance on":
    "It stops no task, so workers, jobs and clients of published ports can still write to your data.",
  scale: "The number does not outlast the next deployment if the Compose file sets replicas.",
  "secret rotate":
    "It does not change a password that a database has stored, unless the database applies the secret itself, as Skep's PostgreSQL does.",
  "service rm":
    "It removes no named volume, but a volume that no service uses gets no more backups.",
  "service rollback": "It restores no data, and undoes no migration.",
  "service scale":
    "The number does not outlast the next deployment if the Compose file sets replicas.",
  "service update":
    "It does not change your Compose file, so the next deployment of the stack can undo the change.",
  "stack deploy":
    "Unlike `skep deploy`, it builds no images, and does not undo a failed release without --rollback.",
  "stack rm":
    "It removes no named volumes or generated secrets, but the volumes get no more backups, and no rollback brings the stack back.",
  "swarm backup":
    "The file has neither the content of volumes nor the cluster's images (see `skep backup setup`).",
  "swarm join-token": "Rotating a token removes no node that has already joined with it.",
  "swarm leave":
    "It does not drain the node first, and does not take it off the list of nodes (see `skep cluster remove HOST`).",
  "swarm restore": "It does not restore the content of volumes.",
  "volume backup":
    "It does not stop the volume's tasks, so the file of a running database can be inconsistent.",
  "volume convert":
    "It does not remove the directory, and the services stay stopped for as long as the copy takes. It builds no image, and deploys no new version.",
  "volume restore":
    "It reads a file of `skep volume backup VOLUME FILE`, and not the cluster's repository.",
  "volume rm":
    "It takes no backup first, and does not remove the volume's existing backups. The removal of the current copy also removes its standby.",
  ...Object.fromEntries(CLI_FEATURES.flatMap(({ caveats = {} }) => Object.entries(caveats))),
};

/** @param path such as `skep service rm` */
export function caveatOf(path: string): string | undefined {
  return CAVEATS[path.slice(path.indexOf(" ") + 1)];
}
