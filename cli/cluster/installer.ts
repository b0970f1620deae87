/** Brings this program's own release to hosts: it builds a package for each kind, and installs it. */
import { once } from "node:events";
import { fileURLToPath } from "node:url";

import { SECOND_MS } from "../../shared/core/time.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { Fleet, Host } from "./fleet.js";
import { HOLD_FOLDER, installSkep, receivePackage } from "./host-scripts.js";
import { buildPackage, type Bundle, contentVersion, readBundle } from "./package/host-package.js";
import { provideRuntime, type RuntimeChoice, runtimeName } from "./package/node-runtime.js";
import type { SshHost } from "./ssh-host.js";

/** The code of the bundled `skep` is one level below the bundle's folder. */
const BUNDLE = new URL("../", import.meta.url);
const PROBE = "cli/cluster/port-probe-main.js";
const INSTALLED_RUNTIME = "/usr/lib/skep/node";

export function readOwnBundle(): Bundle {
  return readBundle(fileURLToPath(BUNDLE));
}

export class Installer implements AsyncDisposable {
  readonly version: string;
  readonly #bundle: Bundle = readOwnBundle();
  readonly #fleet: Fleet;
  readonly #choice: RuntimeChoice;
  /** The packages, by their architecture and format. */
  readonly #packages = new Map<string, Promise<Buffer>>();
  /** The temporary folder of each host that has the package. */
  readonly #folders = new Map<SshHost, string>();
  readonly #removals: (() => Promise<unknown>)[] = [];

  constructor(fleet: Fleet, choice: RuntimeChoice) {
    this.#fleet = fleet;
    this.#choice = choice;
    this.version = contentVersion(this.#bundle, runtimeName(choice));
  }

  get probe(): string {
    return this.#bundle.get(PROBE)?.toString() ?? "";
  }

  /** The path of a Node.js on a host that has Skep or the package. */
  runtimeOn({ ssh }: Host): string {
    const folder = this.#folders.get(ssh);
    return `${folder ?? ""}${INSTALLED_RUNTIME}`;
  }

  /** Copies the package to a temporary folder of the host, and tries its runtime there. */
  async send(host: Host): Promise<void> {
    const { facts, ssh } = host;
    this.#fleet.show(ssh.label, "preparing the package");
    const content = await this.#packageFor(host);
    this.#fleet.show(ssh.label, "receiving the package");
    const { child, failure } = ssh.start(HOLD_FOLDER);
    this.#removals.push(() => {
      child.stdin.end();
      return failure;
    });
    const folder = await Promise.race([once(child.stdout, "data"), failure]);
    if (!Array.isArray(folder)) throw new FailedPreconditionError(`${ssh.label}: ${folder ?? ""}`);
    this.#folders.set(ssh, String(folder[0]).trim());
    await ssh.run(receivePackage(this.#folders.get(ssh) ?? "", facts.format), content);
  }

  /** `send` must have been called for this host. */
  async install({ facts: { format }, ssh }: Host, when: "always" | "if-missing"): Promise<void> {
    const folder = this.#folders.get(ssh) ?? "";
    await ssh.run(installSkep({ folder, format, version: this.version }, when));
  }

  /** After an interruption, the hosts remove their folders when the connections end. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#fleet.context.interrupted.aborted)
      await Promise.all(this.#removals.map((remove) => remove()));
  }

  #packageFor({ facts: { architecture = "amd64", format } }: Host): Promise<Buffer> {
    const { clock, interrupted } = this.#fleet.context;
    const kind = `${architecture} ${format}`;
    const built =
      this.#packages.get(kind) ??
      provideRuntime(architecture, this.#choice, interrupted).then((runtime) =>
        buildPackage({
          architecture,
          format,
          runtime,
          bundle: this.#bundle,
          version: this.version,
          compression: "gzip",
          time: Math.floor(clock.wallMs() / SECOND_MS),
        }),
      );
    this.#packages.set(kind, built);
    return built;
  }
}
