/** The backups of a laboratory's cluster, and a service whose volume shows whether a copy is whole. */
import { expect } from "vitest";

import type {
  BackupList,
  BackupStatus,
  EndedOperationStatus,
} from "../../shared/docker-api/backups.js";
import { backupLabel, type BackupSettings } from "../../shared/model/backup-policy.js";
import type { TestCluster } from "../e2e/cluster/test-cluster.js";
import { eventually, eventuallyPasses } from "../e2e/eventually.js";
import { requestApi } from "../setup/api-client.js";
import type { CommandResult } from "../setup/command-line.js";
import { patienceMs } from "../setup/patience.js";

/** The file `running` exists while the service runs, so a consistent copy lacks it. Stopping takes a moment. */
const SERVER =
  'trap "sleep 0.3; rm /data/running; exit" TERM; touch /data/running; while :; do sleep 1 & wait; done';

export class BackupClient {
  readonly #cluster: TestCluster;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  skep(...words: string[]): Promise<string> {
    return this.#cluster.skepOn(this.#cluster.manager).output(words);
  }

  attempt(...words: string[]): Promise<CommandResult> {
    return this.#cluster.skepOn(this.#cluster.manager).run(words);
  }

  /** The service has a volume of its own name at `/data`. */
  async create(name: string, policy: BackupSettings, flags: readonly string[] = []): Promise<void> {
    const mount = `--mount=source=${name},target=/data`;
    await this.#cluster.serve(
      name,
      [mount, "--update-monitor=1s", ...labelFlags("--label", name, policy), ...flags],
      ["sh", "-c", SERVER],
    );
    await this.runs(name);
  }

  async setPolicy(name: string, policy: BackupSettings): Promise<void> {
    await this.skep(
      "service",
      "update",
      "--detach",
      ...labelFlags("--label-add", name, policy),
      name,
    );
  }

  shell(name: string, script: string): Promise<string> {
    return this.skep("exec", name, "--", "sh", "-ec", `cd /data; ${script}`);
  }

  async runs(name: string): Promise<void> {
    await eventuallyPasses(async () => {
      await this.shell(name, "test -e running");
    });
  }

  async status(volume: string): Promise<BackupStatus> {
    const { Volumes } = await this.#cluster.get<BackupList>("/skep/v1/backups");
    return Volumes.find(({ Name }) => Name === volume)!;
  }

  /** Resolves once the cluster has accepted the operation. */
  async begin(verb: "restore" | "run", volume: string): Promise<void> {
    await requestApi(this.#cluster.lab.host(this.#cluster.manager).skepSocket, {
      method: "POST",
      path: `/skep/v1/backups/${volume}/${verb}`,
    });
  }

  /** The result of the last operation, once none runs. A verification that no user has asked for does not count. */
  result(volume: string): Promise<EndedOperationStatus> {
    const ended = async () => {
      const { History, Running } = await this.status(volume);
      return Running
        ? undefined
        : History.find(({ By, Operation }) => Operation !== "verify" || By === "user");
    };
    return eventually(`the end of the operation on ${volume}`, ended, patienceMs(180_000));
  }

  /** The names of the copies that restores have replaced. */
  async keptCopies(volume: string): Promise<string[]> {
    const names = (await this.skep("volume", "ls", "--format={{.Name}}")).split("\n");
    return names.filter((name) => name.startsWith(`${volume}.kept-`));
  }

  async expectNoLeftovers(): Promise<void> {
    await eventuallyPasses(async () => {
      const lists = await Promise.all(
        ["/services", "/skep/v1/volumes"].map((path) => this.#cluster.get(path)),
      );
      expect(JSON.stringify(lists).match(/skep-backup-[\w-]+|[\w-]+\.scratch-\w+/g)).toBeNull();
    });
  }
}

function labelFlags(flag: string, volume: string, policy: BackupSettings): string[] {
  return Object.entries(policy).map(
    ([setting, value]) => `${flag}=${backupLabel(volume, setting)}=${value}`,
  );
}
