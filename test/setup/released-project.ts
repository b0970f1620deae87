/** The project `myshop` in a simulated swarm of its own, for tests of its releases. */
import { expect } from "vitest";

import type { StoreView } from "../../manager/store/core/view.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import { ProjectFolder } from "../project-folder.js";
import { runSkep, type SkepOptions, type SkepRun } from "./run-skep.js";
import { SimulatedSwarm } from "./simulated-swarm.js";

/** A Compose file with the one service `web`. */
export function web(image: string, keys = ""): string {
  return `services:\n  web: { image: "${image}", ${keys} }\n`;
}

export class ReleasedProject implements AsyncDisposable {
  readonly folder = new ProjectFolder({});
  readonly swarm: SimulatedSwarm;

  private constructor(swarm: SimulatedSwarm) {
    this.swarm = swarm;
  }

  static async start(...agents: Parameters<typeof SimulatedSwarm.start>): Promise<ReleasedProject> {
    return new ReleasedProject(await SimulatedSwarm.start(...agents));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.folder[Symbol.dispose]();
    await this.swarm[Symbol.asyncDispose]();
  }

  get state(): StoreView {
    return this.swarm.api.store.committed;
  }

  deploy(compose: string, flags = "", options: Partial<SkepOptions> = {}): Promise<SkepRun> {
    const { api, clock } = this.swarm;
    const { composeFile, files } = this.folder;
    this.folder.write("compose.yaml", compose);
    const words = [...`deploy --resolve-image=never ${flags} -c`.split(/ +/), composeFile];
    return runSkep(words, { socketPath: api.socketPath, clock, files, ...options });
  }

  /** The client is suspended from the start of its deployment until `meanwhile` has ended. */
  async deployWhile(
    compose: string,
    flags: string,
    meanwhile: () => Promise<unknown>,
  ): Promise<SkepRun> {
    const [, run] = await Promise.all([
      this.swarm.clock.duringNextSleep(meanwhile),
      this.deploy(compose, flags),
    ]);
    return run;
  }

  /** The user presses Ctrl-C as soon as the deployment waits, but not before `after`. */
  async deployInterrupted(compose: string, after = Promise.resolve()): Promise<SkepRun> {
    const control = new AbortController();
    const interrupt = async (): Promise<void> => {
      control.abort(new Error("interrupted"));
      await running;
    };
    void after.then(() => this.swarm.clock.duringNextSleep(interrupt));
    const running = this.deploy(compose, "", { interrupted: control.signal });
    return await running;
  }

  async deployed(compose: string, flags = ""): Promise<SkepRun> {
    return succeeded(await this.deploy(compose, flags));
  }

  async output(line: string): Promise<string> {
    return succeeded(await this.swarm.skep(line)).stdout;
  }

  /** Oldest first: `2 failed web`. */
  async history(): Promise<string[]> {
    const text = await this.output(
      "history -p myshop --format {{.Number}}/{{.Outcome}}/{{.Changes}}",
    );
    return text
      .trim()
      .split("\n")
      .map((line) => line.replaceAll("/", " ").trim())
      .reverse();
  }

  service(name: string): Promise<Service> {
    return this.swarm.service(`myshop_${name}`);
  }

  async image(): Promise<string | undefined> {
    return (await this.service("web")).Spec.TaskTemplate?.ContainerSpec?.Image;
  }

  async taskIds(name: string): Promise<string[]> {
    return (await this.swarm.tasks(`myshop_${name}`)).map(({ ID }) => ID);
  }
}

function succeeded(run: SkepRun): SkepRun {
  expect(run.status, run.stderr).toBe(0);
  return run;
}
