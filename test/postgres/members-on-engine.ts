/** Runs the services of `x-postgres` as containers of one engine, with the commands and variables of their specs. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { ContainerSpec } from "../../shared/docker-api/container-spec.js";
import { ProjectFolder } from "../project-folder.js";
import { stackOf } from "../recipe-project.js";
import type { CommandLine } from "../setup/command-line.js";
import { DATABASE_IMAGE, RECIPE_FOLDER } from "./images.js";

/** `importDatabaseImage` makes it. */
export const OFFICIAL_STAND_IN = "skep/postgres:1";

const NETWORK = "0-shop_sql-private";
const IMAGE = "recipes/moved:1";
const LABEL = "skep-test-members";
const SLOTS = [1, 2, 3];

/** The project has the one service `sql`, whose data is in the volume `data`. */
export class MembersOnEngine implements AsyncDisposable {
  readonly #engine: CommandLine;
  readonly #folder: ProjectFolder;
  readonly #stack: ReturnType<typeof stackOf>;

  constructor(engine: CommandLine, environment: Readonly<Record<string, string>>) {
    this.#engine = engine;
    const sql = { image: "postgres:17", environment, volumes: ["data:/data"], "x-postgres": true };
    const project = { services: { sql }, volumes: { data: {} } };
    this.#folder = new ProjectFolder({ "compose.yaml": JSON.stringify(project) });
    this.#stack = stackOf(this.#folder);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ids = await this.#engine.output(["ps", "--all", "--quiet", `--filter=label=${LABEL}`]);
    await this.#engine.run(["rm", "--force", "--volumes", ...ids.split("\n")]);
    await this.#engine.run(["network", "rm", NETWORK]);
    await this.#engine.run(["volume", "rm", LABEL]);
    this.#folder[Symbol.dispose]();
  }

  /** Runs a script in the image of the file's own service, with its variables and its volume. */
  onVolume(script: string): Promise<string> {
    const flags = [...this.#variables("sql-former"), `--volume=${LABEL}:/data`, "--network=none"];
    const command = ["--entrypoint=bash", OFFICIAL_STAND_IN, "-ec", script];
    return this.#engine.output(["run", "--rm", ...flags, ...command]);
  }

  /** Starts the file's own service, and checks its move. @returns the log and the exit code of the check */
  async check(): Promise<string> {
    const secrets = await this.#prepare();
    await this.#run("sql-former", "sql", [`--volume=${LABEL}:/data`, OFFICIAL_STAND_IN]);
    await this.#run("sql-check", "sql-check", ["--init", secrets, IMAGE]);
    return this.endOf("sql-check");
  }

  async start(): Promise<void> {
    const secrets = await this.#prepare();
    const [program, ...words] = this.#specOf("sql-former").Command!;
    await this.#run("sql-former", "sql-former", [
      `--volume=${LABEL}:/data`,
      `--entrypoint=${program!}`,
      OFFICIAL_STAND_IN,
      ...words,
    ]);
    for (const slot of SLOTS) {
      const aliases = ["--network-alias=sql-etcd", "--network-alias=tasks.sql-etcd"];
      await this.#run("sql-etcd", `db-etcd-${slot}`, ["--init", ...aliases, IMAGE]);
      await this.#run("sql", `db-${slot}`, ["--init", secrets, IMAGE]);
    }
  }

  /** The engine has no alias for a primary, so the former service gets one in its file of hosts. */
  async announcePrimary(): Promise<void> {
    const address = await this.exec("db-1", "hostname -i");
    await this.exec("sql-former", `echo ${address} sql >> /etc/hosts`);
  }

  exec(container: string, script: string): Promise<string> {
    return this.#engine.output(["exec", container, "bash", "-ec", script]);
  }

  /** Waits for the end of a container. @returns its log, and a last line with its exit code */
  async endOf(container: string): Promise<string> {
    const code = await this.#engine.output(["wait", container]);
    return `${await this.logOf(container)}exit ${code}`;
  }

  async logOf(container: string): Promise<string> {
    const { stderr, stdout } = await this.#engine.run(["logs", container]);
    return stdout + stderr;
  }

  /** Builds the image, and creates the network. @returns the flag that mounts the secrets */
  async #prepare(): Promise<string> {
    const args = Object.entries(this.#stack.args!).map((entry) => `--build-arg=${entry.join("=")}`);
    const flags = ["--quiet", "--network=none", `--cache-from=${DATABASE_IMAGE}`, `--tag=${IMAGE}`];
    await this.#engine.output(["build", ...flags, ...args, RECIPE_FOLDER]);
    await this.#engine.output(["network", "create", "--internal", NETWORK]);
    return `--volume=${this.#writeSecrets()}:/run/secrets:ro`;
  }

  /** Runs a command of the members' backup policy in a member. */
  runPolicy(member: string, command: "check" | "dump" | "load", redirection = ""): Promise<string> {
    const line = this.#stack.service("sql").spec.Labels![`skep.backup.shop_sql-member.${command}`]!;
    return this.exec(member, `{ ${line}; } ${redirection}`);
  }

  #run(service: string, name: string, rest: readonly string[]): Promise<string> {
    const flags = [
      `--name=${name}`,
      `--hostname=${name}`,
      `--network=${NETWORK}`,
      `--label=${LABEL}`,
    ];
    const { Args = [] } = this.#specOf(service);
    return this.#engine.output([
      "run",
      "--detach",
      ...flags,
      ...this.#variables(service),
      ...rest,
      ...Args,
    ]);
  }

  #specOf(service: string): ContainerSpec {
    return this.#stack.service(service).spec.TaskTemplate!.ContainerSpec!;
  }

  #variables(service: string): string[] {
    return this.#specOf(service).Env!.map((entry) => `--env=${entry}`);
  }

  #writeSecrets(): string {
    const folder = join(this.#folder.path, "secrets");
    mkdirSync(folder);
    for (const { file, name } of this.#stack.service("sql").secrets) {
      const { Data = btoa(`generated-${name}`) } =
        this.#stack.secrets.find(({ Name }) => Name === name) ?? {};
      writeFileSync(join(folder, file.Name), Buffer.from(Data, "base64"));
    }
    return folder;
  }
}
