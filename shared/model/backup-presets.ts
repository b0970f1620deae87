/**
 * The commands that back up the official images of databases. They run in the shell of such an image, and read
 * the variables that its entry point reads.
 */
import { UNTIL_LISTENING } from "./listening-server.js";

export const PRESET_NAMES = ["postgres", "mariadb", "mysql"] as const;
export type PresetName = (typeof PRESET_NAMES)[number];

/** The texts of the settings that a policy has unless it gives others. */
export type Preset = Readonly<Record<"check" | "dump" | "load" | "schedule" | "verify", string>>;

/** Every release that reads this format of the state knows the setting `preset`. */
export const PRESETS_FORMAT = 10;

/** `variable NAME...` prints the first that is set, each directly or through NAME_FILE. */
function preamble(preset: PresetName, program: string): string {
  return `set -ef
command -v ${program} >/dev/null || { echo "the preset ${preset} needs ${program}, which this image lacks" >&2; exit 127; }
variable() {
  for name do
    eval "value=\\\${$name:-} file=\\\${\${name}_FILE:-}"
    [ -z "$file" ] || value=$(cat "$file") || return
    [ -z "$value" ] || break
  done
  printf %s "$value"
}
${UNTIL_LISTENING}`;
}

/**
 * `postmaster.pid` has the port and the socket's directory, also if the service's command sets
 * them.
 */
const POSTGRES_LOGIN = `${preamble("postgres", "pg_dumpall")}
PGUSER=$(variable POSTGRES_USER)
PGPASSWORD=$(variable PGPASSWORD POSTGRES_PASSWORD)
PGPORT=$(sed -n 4p "$PGDATA/postmaster.pid")
PGHOST=$(sed -n 5p "$PGDATA/postmaster.pid")
export PGUSER="\${PGUSER:-postgres}" PGPASSWORD PGPORT PGHOST="\${PGHOST:-127.0.0.1}"
unset PGHOSTADDR PGDATABASE
until pg_isready --quiet --dbname=postgres; do [ $? = 1 ] || break; sleep 1; done`;

/**
 * The entry point has created the superuser, and its scripts may have created other roles. So the dump's
 * first part neither drops a role nor fails for one that exists. The rows come later, and pass unread.
 */
const POSTGRES_LOAD = `{
  while IFS= read -r line; do
    case $line in
      'DROP ROLE '*) ;;
      'CREATE ROLE '*) printf 'DO $skep$ BEGIN %s EXCEPTION WHEN duplicate_object THEN END $skep$;\\n' "$line" ;;
      *) printf '%s\\n' "$line" ;;
    esac
    [ "$line" != '-- Databases' ] || break
  done
  cat
} | PGOPTIONS=--client-min-messages=warning psql --no-psqlrc --no-password --quiet --set=ON_ERROR_STOP=1 --dbname=postgres >/dev/null`;

interface MysqlFlavor {
  readonly name: "mariadb" | "mysql";
  readonly dumpProgram: string;
  readonly adminProgram: string;
  /** The prefixes of its variables. The first takes precedence. */
  readonly prefixes: readonly string[];
  readonly dumpFlags: string;
  /** Prints the accounts with their privileges. */
  readonly accounts: string;
}

const MARIADB: MysqlFlavor = {
  name: "mariadb",
  dumpProgram: "mariadb-dump",
  adminProgram: "mariadb-admin",
  prefixes: ["MARIADB", "MYSQL"],
  dumpFlags: "",
  // The password of `healthcheck` is in a file of the volume, which the entry point writes again.
  accounts: `dump --system=users --insert-ignore | grep -avE '[\`'\\'']((healthcheck|mariadb.sys).@|root.@.localhost)'`,
};

const MYSQL: MysqlFlavor = {
  name: "mysql",
  dumpProgram: "mysqldump",
  adminProgram: "mysqladmin",
  prefixes: ["MYSQL"],
  dumpFlags: "--set-gtid-purged=OFF",
  accounts: "dump --databases mysql",
};

/** Where the variables do not have the password of root, they still have that of the application's user. */
function mysqlLogin({ adminProgram, dumpProgram, name, prefixes }: MysqlFlavor): string {
  const named = (suffix: string): string =>
    `$(variable ${prefixes.map((prefix) => `${prefix}_${suffix}`).join(" ")})`;
  return `${preamble(name, dumpProgram)}
user=root
MYSQL_PWD=${named("ROOT_PASSWORD")}
mayBeEmpty=$(variable MARIADB_ALLOW_EMPTY_ROOT_PASSWORD MYSQL_ALLOW_EMPTY_PASSWORD)
if [ -n "${named("RANDOM_ROOT_PASSWORD")}" ] || [ -z "$MYSQL_PWD$mayBeEmpty" ]; then
  user=${named("USER")}
  MYSQL_PWD=${named("PASSWORD")}
  if [ -z "$user" ] || [ -z "$MYSQL_PWD" ]; then
    echo "the preset ${name} cannot log in: the service needs ${prefixes[0] ?? ""}_ROOT_PASSWORD, or ${prefixes[0] ?? ""}_USER and its password" >&2
    exit 126
  fi
fi
export MYSQL_PWD
run() { program=$1; shift; $program --host=localhost --user="$user" --default-character-set=utf8mb4 "$@"; }
for second in $(seq 60); do run ${adminProgram} ping >/dev/null 2>&1 && break; sleep 1; done`;
}

function mysqlDump({ accounts, dumpFlags, dumpProgram, name }: MysqlFlavor): string {
  return `dump() { run ${dumpProgram} --single-transaction --no-tablespaces --max-allowed-packet=1G ${dumpFlags} "$@"; }
databases=$(run ${name} --batch --raw --skip-column-names --execute="SELECT schema_name FROM information_schema.schemata
  WHERE schema_name NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys') AND schema_name NOT LIKE '#mysql50#%'")
IFS='
'
[ -z "$databases" ] || dump --routines --events --add-drop-database --databases -- $databases
[ "$user" != root ] || ${accounts}`;
}

/** The check dumps the restored data again, which reads every table. */
function presetOf(login: string, dump: string, load: string): Preset {
  return {
    schedule: "@daily",
    verify: "0 5 * * 0",
    dump: `${login}\n${dump}`,
    load: `${login}\n${load}`,
    check: `exec >/dev/null\n${login}\n${dump}`,
  };
}

function mysqlPreset(flavor: MysqlFlavor): Preset {
  const load = `run ${flavor.name} --binary-mode --max-allowed-packet=1G`;
  return presetOf(mysqlLogin(flavor), mysqlDump(flavor), load);
}

export const PRESETS: Readonly<Record<PresetName, Preset>> = {
  postgres: presetOf(POSTGRES_LOGIN, "pg_dumpall --no-password --clean --if-exists", POSTGRES_LOAD),
  mariadb: mysqlPreset(MARIADB),
  mysql: mysqlPreset(MYSQL),
};
