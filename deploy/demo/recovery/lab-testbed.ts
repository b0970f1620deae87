/** Laboratory hosts, first with Skep and then with Docker Swarm. */
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Fault } from "../../../cli/report/core/recording.js";
import type { Task } from "../../../shared/docker-api/task.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { formCluster } from "../../lab/form-cluster.js";
import type { Argv } from "../../lab/host-command.js";
import { Laboratory } from "../../lab/laboratory.js";
import { PREFIX_LENGTH, SWITCH } from "../../lab/layout.js";
import { runProgram } from "../../lab/run-program.js";
import { IMAGE } from "../../provision/image.mjs";
import { callSocket } from "./call-socket.js";
import { HOSTS, type Testbed } from "./testbed.js";

const SERVE = `trap 'echo stopping; sleep 1; exit' TERM
hostname >/www/index.html; httpd -h /www; echo "version $VERSION is listening"; sleep 1000000 & wait`;
const FORM_LIMIT_MS = 60_000;

export class LabTestbed implements Testbed {
  /** Ports in host mode: Swarm's ingress needs IPVS, and would hide which task has failed. */
  readonly server: Testbed["server"] = {
    TaskTemplate: { ContainerSpec: { Image: IMAGE, Command: ["sh", "-c", SERVE] } },
    EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80, PublishMode: "host" }] },
  };
  readonly #lab: Laboratory;
  #daemon: "skepd" | "dockerd" = "skepd";

  static async start(signal: AbortSignal): Promise<LabTestbed> {
    const dir = join(tmpdir(), `skep-recovery-${process.pid}`);
    const lab = await Laboratory.up({
      dir,
      hosts: HOSTS.length,
      managers: HOSTS.length,
      signal,
      log: console.log,
    });
    // The client runs on the switch.
    const address = lab.host(HOSTS[0]).address.replace(/\d+$/, `254/${PREFIX_LENGTH}`);
    await runProgram(lab.commandFor(SWITCH, ["ip", "address", "add", address, "dev", "br0"]));
    return new LabTestbed(lab);
  }

  private constructor(lab: Laboratory) {
    this.#lab = lab;
  }

  get system(): string {
    return this.#daemon === "skepd" ? "Skep" : "Docker Swarm";
  }

  async changeToSwarm(signal: AbortSignal): Promise<void> {
    await Promise.all(HOSTS.map((host) => this.#lab.kill(host, "skepd")));
    this.#daemon = "dockerd";
    const engines = this.#lab.hosts.map((host) => ({ ...host, skepSocket: host.dockerSocket }));
    await formCluster(engines, HOSTS.length, {
      clock: systemClock,
      signal,
      timeoutMs: FORM_LIMIT_MS,
    });
  }

  socketOf(host: string): string {
    return this.#lab.host(host)[this.#daemon === "skepd" ? "skepSocket" : "dockerSocket"];
  }

  addressOf({ Status }: Task, host: string): string | undefined {
    const port = Status.PortStatus?.Ports?.[0]?.PublishedPort;
    return port === undefined ? undefined : `${this.#lab.host(host).address}:${port}`;
  }

  outside(command: Argv): Argv {
    return this.#lab.commandFor(SWITCH, command);
  }

  async runningOn(host: string): Promise<readonly string[]> {
    const listed = await callSocket(this.#lab.host(host).dockerSocket, "GET /containers/json");
    return listed
      .map(({ Labels }) => Labels["com.docker.swarm.task.id"])
      .filter((found) => found !== undefined);
  }

  async inject(fault: Fault, host: string): Promise<() => Promise<void>> {
    const lab = this.#lab;
    const others = HOSTS.filter((other) => other !== host);
    switch (fault) {
      case "cut":
        await lab.cut(host);
        return () => lab.mend(host);
      case "kill":
        await lab.kill(host, this.#daemon);
        return () => lab.start(host, this.#daemon);
      case "pause":
        await lab.pause(host);
        return () => Promise.resolve().then(() => lab.resume(host));
      case "partition":
        await Promise.all(others.map((other) => lab.cut(host, other)));
        return async () => {
          await Promise.all(others.map((other) => lab.mend(host, other)));
        };
    }
  }

  remove(): Promise<void> {
    return this.#lab.down();
  }
}
