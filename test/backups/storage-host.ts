/** conda-forge's MinIO and OpenSSH on a host of a laboratory that is in no cluster. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Argv } from "../../deploy/lab/host-command.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { SWITCH } from "../../deploy/lab/layout.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { eventuallyPasses } from "../e2e/eventually.js";
import { selfSigned } from "../routes/self-signed.js";
import { provideConda } from "../setup/conda.mjs";
import { provideRestic } from "./restic-image.js";
import { sshdCommand } from "./sshd-command.js";

export const MINIO = { name: "minio", packages: ["minio-server"] };

/** With credentials and a region, restic asks no metadata address for them. */
export const CREDENTIALS = {
  AWS_ACCESS_KEY_ID: "skep",
  AWS_SECRET_ACCESS_KEY: "a secret key",
  AWS_DEFAULT_REGION: "us-east-1",
};

export class StorageHost implements AsyncDisposable {
  /** It has the files `password` and `s3.env`, as in the manual. */
  readonly folder: string;
  readonly #lab: Laboratory;
  readonly #host: string;
  readonly #address: string;
  readonly #children: ChildProcess[] = [];

  /** @param address needed on the laboratory's switch */
  constructor(lab: Laboratory, host: string, address = lab.host(host).address) {
    this.#address = address;
    this.#lab = lab;
    this.#host = host;
    this.folder = join(lab.dir, "storage");
    mkdirSync(this.folder);
    this.#write("password", "correct horse battery\n");
    this.#write(
      "s3.env",
      Object.entries(CREDENTIALS)
        .map(([name, value]) => `${name}=${value}\n`)
        .join(""),
    );
  }

  /** @returns the arguments of `skep backup setup` */
  async startS3(scheme: "http" | "https"): Promise<string[]> {
    const minio = join(await provideConda(MINIO), "bin/minio");
    const port = scheme === "http" ? 9000 : 9443;
    const folder = join(this.folder, scheme);
    mkdirSync(folder);
    if (scheme === "https") {
      const { certificatePem, keyPem } = await selfSigned([this.#address]);
      this.#write("https/public.crt", certificatePem);
      this.#write("https/private.key", keyPem);
    }
    const { AWS_ACCESS_KEY_ID: user, AWS_SECRET_ACCESS_KEY: secret } = CREDENTIALS;
    const env = [
      `MINIO_ROOT_USER=${user}`,
      `MINIO_ROOT_PASSWORD=${secret}`,
      "MINIO_UPDATE=off",
      "MINIO_BROWSER=off",
    ];
    const flags = [`--address=${this.#address}:${port}`, `--certs-dir=${folder}`];
    await this.#serve(port, [
      "env",
      ...env,
      `HOME=${folder}`,
      minio,
      "server",
      ...flags,
      join(folder, "data"),
    ]);
    const trust = scheme === "https" ? [`--cacert=${folder}/public.crt`] : [];
    const files = [`--password-file=${this.folder}/password`, `--env-file=${this.folder}/s3.env`];
    return [`s3:${scheme}://${this.#address}:${port}/backups`, ...files, ...trust];
  }

  /** @returns the arguments of `skep backup setup` */
  async startSftp(): Promise<string[]> {
    const programs = await provideRestic();
    const [server, client] = [join(this.folder, "server"), join(this.folder, "client")];
    for (const key of [server, client])
      await runProgram([join(programs, "ssh-keygen"), "-q", "-t", "ed25519", "-N", "", "-f", key]);
    const settings = [
      ...[
        `ListenAddress ${this.#address}`,
        `HostKey ${server}`,
        `AuthorizedKeysFile ${client}.pub`,
      ],
      ...[
        "StrictModes no",
        "PidFile none",
        "PasswordAuthentication no",
        "Subsystem sftp internal-sftp",
      ],
    ];
    const config = this.#write("sshd_config", settings.join("\n"));
    const sshd = await sshdCommand(this.folder);
    await this.#serve(22, [...sshd, "-D", "-e", "-f", config]);
    const known = this.#write(
      "known_hosts",
      `${this.#address} ${readFileSync(`${server}.pub`, "utf8")}`,
    );
    const files = [
      `--password-file=${this.folder}/password`,
      `--ssh-key=${client}`,
      `--known-hosts=${known}`,
    ];
    return [`sftp:root@${this.#address}:${this.folder}/sftp`, ...files];
  }

  /** A shell script with plain restic, which has only the repository and the user's password. */
  async restic(repository: string, script: string): Promise<string> {
    const variables = {
      ...CREDENTIALS,
      RESTIC_REPOSITORY: repository,
      RESTIC_CACHE_DIR: join(this.folder, "cache"),
    };
    const env = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
    const path = `PATH=${await provideRestic()}:/usr/bin:/bin`;
    const password = `RESTIC_PASSWORD_FILE=${this.folder}/password`;
    const shell = ["bash", "-eo", "pipefail", "-c", script];
    const { status, stderr, stdout } = await this.#lab.exec(this.#host, [
      "env",
      ...env,
      path,
      password,
      ...shell,
    ]);
    if (status !== 0) throw new Error(`${script}: ${stderr}`);
    return stdout.trim();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#children) if (child.kill("SIGKILL")) await once(child, "exit");
  }

  #write(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text, { mode: 0o600 });
    return join(this.folder, name);
  }

  #inNetwork(command: readonly string[]): Argv {
    if (this.#host === SWITCH) return this.#lab.commandFor(SWITCH, ["env", ...command]);
    const target = `--target=${this.#lab.daemonsOf(this.#host).pidOf("dockerd")}`;
    return ["nsenter", target, "--net", "--", ...command];
  }

  async #serve(port: number, command: readonly string[]): Promise<void> {
    const [program, ...args] = this.#inNetwork(command);
    const child = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"] });
    this.#children.push(child);
    let log = "";
    child.stderr.on("data", (text: Buffer) => (log += text.toString()));
    await eventuallyPasses(async () => {
      const { status } = await this.#lab.exec(this.#host, [
        "bash",
        "-c",
        `: </dev/tcp/${this.#address}/${port}`,
      ]);
      if (status !== 0) throw new Error(`nothing listens on port ${port}: ${log}`);
    });
  }
}
