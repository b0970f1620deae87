/** Real servers from Debian and conda-forge, as images that behave like the official ones, which laboratories cannot pull. */
import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { BUNDLE } from "../../deploy/lab/built-programs.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { provideCached } from "../../deploy/provision/cache.mjs";
import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import type { PresetName } from "../../shared/model/backup-presets.js";
import type { CommandLine } from "../setup/command-line.js";
import { provideConda } from "../setup/conda.mjs";

export const MYSQL = { name: "mysql-8.4", packages: ["mysql-server=8.4", "mysql-client=8.4"] };

/** This folder in the sources, even when this code runs from `dist/`. */
const FOLDER = join(BUNDLE, "../../test/databases");
const TOOLS = ["bash", "coreutils", "dash", "grep", "libc-bin", "sed", "util-linux"];
const PATH = "/usr/local/bin:/opt/mysql/bin:/usr/lib/postgresql/17/bin:/usr/sbin:/usr/bin";
const MY_CNF = `[client]
socket=/run/mysqld/mysqld.sock
[mysqld]
socket=/run/mysqld/mysqld.sock
datadir=/var/lib/mysql
character-set-server=utf8mb4
skip-name-resolve
innodb_use_native_aio=0
`;

interface Server {
  readonly packages: readonly string[];
  /** The directory with its entry point. */
  readonly entry: string;
  readonly settings: readonly string[];
}

const SERVERS: Readonly<Record<PresetName, Server>> = {
  postgres: {
    packages: ["postgresql-17"],
    entry: "postgres",
    settings: ['CMD ["postgres"]', "EXPOSE 5432", "ENV PGDATA=/data/17"],
  },
  mariadb: {
    packages: ["mariadb-server"],
    entry: "mysql",
    settings: ['CMD ["mariadbd"]', "EXPOSE 3306"],
  },
  mysql: { packages: [], entry: "mysql", settings: ['CMD ["mysqld"]', "EXPOSE 3306"] },
};

/** The image is named `skep/NAME:1`. */
export async function importDatabaseImage(engine: CommandLine, name: PresetName): Promise<void> {
  const { entry, settings } = SERVERS[name];
  const folder = await provideCached(`${name}-image-1`, async (scratch) => {
    const root = join(scratch, "root");
    await fillRoot(root, name);
    cpSync(join(FOLDER, entry), join(root, "usr/local/bin"), { recursive: true });
    const kept = join(scratch, "archive");
    mkdirSync(kept);
    await runProgram(["tar", "--create", "--file", join(kept, "root.tar"), "-C", root, "."]);
    return kept;
  });
  const changes = [`ENV PATH=${PATH}`, 'ENTRYPOINT ["docker-entrypoint.sh"]', ...settings];
  const flags = changes.map((change) => `--change=${change}`);
  await engine.output(["import", ...flags, join(folder, "root.tar"), `skep/${name}:1`]);
}

async function fillRoot(root: string, name: PresetName): Promise<void> {
  const packages = await provideDebianPackages({
    name: `${name}-server-trixie`,
    suite: "trixie",
    packages: [...TOOLS, ...SERVERS[name].packages],
    dependencies: "included",
  });
  await runProgram(["cp", "--archive", "--link", packages, root]);
  rmSync(join(root, "etc"), { recursive: true });
  for (const path of ["etc", "opt", "run", "tmp", "var"])
    mkdirSync(join(root, path), { recursive: true });
  await runProgram(["chmod", "1777", join(root, "tmp")]);
  rmSync(join(root, "var/run"), { recursive: true, force: true });
  symlinkSync("../run", join(root, "var/run"));
  if (name === "mysql")
    await runProgram(["cp", "--archive", await provideConda(MYSQL), join(root, "opt/mysql")]);
  const user = name === "postgres" ? name : "mysql";
  writeFileSync(join(root, "etc/passwd"), `root:x:0:0::/:/bin/sh\n${user}:x:999:999::/:/bin/sh\n`);
  writeFileSync(join(root, "etc/group"), `root:x:0:\n${user}:x:999:\n`);
  writeFileSync(join(root, "etc/my.cnf"), MY_CNF);
}
