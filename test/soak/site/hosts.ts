/** The power and the daemons of the cluster's hosts. It knows which daemons should be running. */
import { type DaemonName, DAEMONS } from "../../../deploy/lab/daemons.js";
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import { isAlive } from "../../../deploy/provision/processes.mjs";
import { Limiter } from "../../../shared/async/limiter.js";
import type { RebootingHosts } from "../../e2e/rebooting-hosts.js";
import type { Evidence } from "../evidence.js";

export const HOSTS = ["host1", "host2", "host3"];

export class Hosts {
  /** The hosts that a command has asked to reboot, in that order. */
  readonly askedToReboot: string[] = [];
  readonly #lab: Laboratory;
  readonly #logins: RebootingHosts;
  readonly #evidence: Evidence;
  readonly #turns = new Map(HOSTS.map((host) => [host, new Limiter(1)]));
  /** The pids of the daemons that should be running, by `DAEMON on HOST`. */
  readonly #expected = new Map<string, number>();

  constructor(lab: Laboratory, logins: RebootingHosts, evidence: Evidence) {
    this.#lab = lab;
    this.#logins = logins;
    this.#evidence = evidence;
    for (const host of HOSTS) this.#expect(host, DAEMONS);
    logins.whenAsked = (host) =>
      this.alone([host], async () => {
        this.askedToReboot.push(host);
        evidence.note("cluster", `${host} reboots, as it was asked to`);
        await this.shutDown(host);
        await this.boot(host);
      }).catch((error: unknown) => evidence.note("soak", `${host} did not boot: ${String(error)}`));
  }

  /** A fault and a reboot of the same host take turns, because each expects the host to be on. */
  alone<T>([host, ...others]: readonly string[], work: () => Promise<T>): Promise<T> {
    if (host === undefined) return work();
    return this.#turns.get(host)!.run(() => this.alone(others, work));
  }

  async kill(host: string, daemon: DaemonName): Promise<void> {
    this.#release(host, [daemon]);
    await this.#lab.kill(host, daemon);
  }

  async start(host: string, daemon: DaemonName): Promise<void> {
    await this.#lab.start(host, daemon);
    this.#expect(host, [daemon]);
  }

  async shutDown(host: string): Promise<void> {
    this.#release(host, DAEMONS);
    for (const daemon of DAEMONS) await this.#lab.stop(host, daemon);
    await this.#lab.off(host);
  }

  async cutPower(hosts: readonly string[]): Promise<void> {
    for (const host of hosts) this.#release(host, DAEMONS);
    await this.#lab.cutPower(hosts);
  }

  async boot(host: string): Promise<void> {
    await this.#lab.on(host);
    await this.#logins.allowLogins(host);
    this.#expect(host, DAEMONS);
  }

  /** @throws if the script fails */
  async run(host: string, script: string): Promise<string> {
    const { status, stderr, stdout } = await this.#lab.exec(host, ["sh", "-ec", script]);
    if (status !== 0) throw new Error(`a script on ${host} has failed: ${stderr}`);
    return stdout;
  }

  noteEndedDaemons(): void {
    for (const [name, pid] of this.#expected) {
      if (isAlive(pid, "/proc")) continue;
      this.#expected.delete(name);
      this.#evidence.endedDaemons.push(`${name} has ended by itself`);
      this.#evidence.note("cluster", `${name} has ended by itself`);
    }
  }

  #expect(host: string, daemons: readonly DaemonName[]): void {
    for (const daemon of daemons)
      this.#expected.set(`${daemon} on ${host}`, this.#lab.daemonsOf(host).pidOf(daemon) ?? -1);
  }

  #release(host: string, daemons: readonly DaemonName[]): void {
    this.noteEndedDaemons();
    for (const daemon of daemons) this.#expected.delete(`${daemon} on ${host}`);
  }
}
