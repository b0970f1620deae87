// The recipe's archive against the habits of storage servers. Each test has one container without a network.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";

import { beforeAll, describe, expect, test } from "vitest";

import { buildOnDebian } from "../../../deploy/lab/images/build-on-debian.js";
import { DATABASE_IMAGE, RECIPE_FOLDER } from "../../postgres/images.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const S3_SERVER = readFileSync(new URL("../../postgres/s3-server.py", import.meta.url), "utf8");
const S3_NAMES = [
  "storage.test",
  "s3.amazonaws.com",
  "s3.eu-west-1.amazonaws.com",
  "s3.dualstack.eu-west-1.amazonaws.com",
];
const KEYS = ["AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=secret"];
const LONG = { timeout: SET_UP_TIMEOUT_MS };

const PRELUDE = `
  exec 2>&1
  cd "$(mktemp -d)"; touch certificate client known_hosts
  await() { until eval "$1" &> /dev/null; do ((SECONDS < ${patienceMs(120_000)} / 1000)) || exit; sleep 0.3; done; }
  field() { db-archive status | jq -r "$1"; }
`;

const settings = (address: string, env: readonly string[] = KEYS) => `
  jq -n --rawfile ca certificate --rawfile key client --rawfile hosts known_hosts '{
    Address: "${address}", Password: "correct horse", KeepDays: 1, Env: ${JSON.stringify(env)},
    CACerts: $ca, SSHKey: $key, KnownHosts: $hosts }' > /run/secrets/db_archive
`;

const withS3 = (regionAndHabits: string) => `
  openssl req -x509 -newkey ed25519 -noenc -subj /CN=storage -keyout key -out certificate 2> /dev/null \\
    -addext subjectAltName=${S3_NAMES.map((name) => `DNS:${name}`).join()}
  python3 -c "$S3_SERVER" ${regionAndHabits} &> s3.log &
  await 'grep listening s3.log'
`;

/** The server has the three keys of a usual one. */
const withSftp = (knownKey: string, ...limits: string[]) => `
  for type in ecdsa ed25519 rsa; do ssh-keygen -q -N '' -t $type -f $type; done
  rm client; ssh-keygen -q -N '' -t ed25519 -f client
  /usr/sbin/sshd -f /dev/null -h $PWD/ecdsa -h $PWD/ed25519 -h $PWD/rsa -oStrictModes=no -oPidFile=none \\
    -oAuthorizedKeysFile=$PWD/client.pub '-oSubsystem=sftp internal-sftp' ${limits.map((limit) => `-o${limit}`).join(" ")}
  await ': < /dev/tcp/127.0.0.1/22'
  echo "storage.test $(< ${knownKey}.pub)" > known_hosts
  ${settings("sftp:postgres@storage.test:/tmp/storage", [])}
`;

const WITH_DATABASE = `
  etcd --data-dir=etcd &> /dev/null &
  initdb --no-sync --auth=trust > /dev/null
  pg_ctl start --silent --log=postgres.log -o "-c fsync=off -c archive_mode=on -c archive_command='db-archive-push %p # pgbackrest'"
  await 'etcdctl get probe'
`;
const KEEP = "db-archive-keep &> keep.log &";
const TRY = `db-archive try < /run/secrets/db_archive; echo "exit $?"`;
const UNTIL_BACKED_UP = `await '[[ -s keep.log || $(field ".spans | length") == 1 ]]'; cat keep.log`;
const RESTORE_A_ROW = `
  psql -qc "create table notes as select 'restored'"; db-archive flush
  span=$(field .spans[0].id); pg_ctl stop --silent --mode=immediate; rm -r $PGDATA
  db-archive restore $span latest > /dev/null; psql -Atc 'table notes'
`;

describeWithEngine("the recipe's archive", (socket) => {
  function run(...steps: readonly string[]): string {
    const flags = [
      ...["--rm", "--init", "--network=none", "--tmpfs=/run/secrets:mode=777"],
      ...["--sysctl=net.ipv4.ip_unprivileged_port_start=0", `--env=S3_SERVER=${S3_SERVER}`],
      ...["db-etcd-1", ...S3_NAMES].map((name) => `--add-host=${name}:127.0.0.1`),
    ];
    const command = ["--host", `unix://${socket}`, "run", ...flags, DATABASE_IMAGE, "bash", "-c"];
    const script = [PRELUDE, ...steps].join("\n");
    return spawnSync("docker", [...command, script], { encoding: "utf8" }).stdout.trim();
  }

  beforeAll(async () => {
    await buildOnDebian([{ dockerSocket: socket }], RECIPE_FOLDER, DATABASE_IMAGE);
  }, SET_UP_TIMEOUT_MS);

  describe("on an SFTP server", LONG, () => {
    test("accepts any one of the server's keys, and no other", () => {
      const tryKey = (name: string) => `echo "storage.test $(< ${name}.pub)" > known_hosts
        ${settings("sftp:postgres@storage.test:/tmp/storage", [])}${TRY}`;
      const output = run(withSftp("ed25519"), WITH_DATABASE, TRY, tryKey("rsa"), tryKey("client"));
      expect(output).toMatch(/^exit 0\nexit 0\n.*Host key verification failed.*\nexit 1$/);
    });

    test.each(["ClientAliveInterval=2", "ChannelTimeout=session:*=9"])(
      "has a backup that takes longer than %s",
      (limit) => {
        // The backup opens its session, and then waits for a checkpoint.
        const holdUp = `pkill -STOP -f 'postgres: [c]heckpointer'; ${KEEP}
          await 'psql -c "select wait_event from pg_stat_activity" | grep CheckpointStart'
          sleep 14; pkill -CONT -f 'postgres: [c]heckpointer'`;
        expect(
          run(withSftp("ecdsa", limit), WITH_DATABASE, holdUp, UNTIL_BACKED_UP, RESTORE_A_ROW),
        ).toBe("restored");
      },
    );
  });

  describe("in S3", LONG, () => {
    const BUCKET = settings("s3:storage.test/bucket/db");

    test.each([
      ["storage.test/my.bucket", "us-east-1"],
      ["storage.test/bucket", "fr-par"],
      ["s3.dualstack.eu-west-1.amazonaws.com/bucket", "eu-west-1"],
      ["s3.amazonaws.com/bucket", "eu-west-1"],
    ])("accepts %s in the region %s", (address, region) => {
      expect(run(withS3(region), settings(`s3:${address}/db`), WITH_DATABASE, TRY)).toBe("exit 0");
    });

    test("refuses a certificate of another name or of an unknown issuer", () => {
      const otherName = settings("s3:db-etcd-1/bucket/db");
      const output = run(withS3("us-east-1"), otherName, TRY, ": > certificate", BUCKET, TRY);
      expect(output).toMatch(/^.*mismatch.*\nexit 1\n.*self-signed.*\nexit 1$/);
    });

    test("names a refused certificate also if the user's variable bypasses the relay", () => {
      const env = [...KEYS, "PGBACKREST_REPO1_STORAGE_VERIFY_TLS=y"];
      const direct = settings("s3:storage.test/bucket/db", env);
      const output = run(withS3("us-east-1"), ": > certificate", direct, TRY);
      expect(output).toMatch(/^.*unable to verify certificate.*\nexit 1$/);
    });

    test("has a backup of a primary that has just been promoted", () => {
      // The backup begins before the checkpoint that follows the promotion.
      const promote = `touch $PGDATA/standby.signal; pg_ctl restart --silent --log=postgres.log
        pkill -STOP -f 'postgres: [c]heckpointer'; pg_ctl promote --silent; ${KEEP}
        await 'psql -c "select wait_event from pg_stat_activity" | grep CheckpointStart'
        pkill -CONT -f 'postgres: [c]heckpointer'`;
      const steps = [withS3("us-east-1"), BUCKET, WITH_DATABASE, promote, UNTIL_BACKED_UP];
      expect(run(...steps, "field '.spans | length'")).toBe("1");
    });

    test("repeats requests that are throttled", () => {
      const storage = withS3("us-east-1 throttles");
      expect(run(storage, BUCKET, WITH_DATABASE, KEEP, UNTIL_BACKED_UP, RESTORE_A_ROW)).toBe(
        "restored",
      );
    });

    test("reports how far it has got, and not beyond that once it fails", () => {
      const output = run(
        ...[withS3("us-east-1"), "storage=$!", BUCKET, WITH_DATABASE, KEEP, UNTIL_BACKED_UP],
        `await '(($(date +%s) > $(field .spans[0].from)))'
        before=$(date +%s); db-archive flush; after=$(date +%s)
        kill $storage; sleep 2; psql -qc 'create table lost ()' -c 'select pg_switch_wal()' > /dev/null
        field ".spans[0].reached | . >= $before - 1 and . <= $after"`,
      );
      expect(output).toBe("true");
    });

    test("promises no time after its last commit once etcd is lost", () => {
      const loseEtcd = "kill $keeper; etcdctl del --prefix /archive/ > /dev/null";
      const promised = `await '[[ $(field .spans[0].id) == $span ]]'
        field ".spans[0] | .reached // .to | [. >= $before, . <= $after] | @text"`;
      const output = run(
        ...[withS3("us-east-1"), BUCKET, WITH_DATABASE, KEEP, "keeper=$!", UNTIL_BACKED_UP],
        // The last segment is uploaded seconds after its last commit.
        `span=$(field .spans[0].id); await '(($(date +%s) > $(field .spans[0].from)))'
        pkill -STOP -f 'postgres: [a]rchiver'; before=$(date +%s)
        segment=$(psql -qAtc 'create table last ()' -c 'select pg_walfile_name(pg_switch_wal() - 1)')
        after=$(date +%s); await '(($(date +%s) > after + 1))'; pkill -CONT -f 'postgres: [a]rchiver'
        await '[[ -e $PGDATA/pg_wal/archive_status/$segment.done ]]'`,
        ...[loseEtcd, KEEP, promised],
        `pg_ctl stop --silent --mode=immediate; rm -r $PGDATA; db-archive recover $span > /dev/null
        pg_ctl start --silent --log=postgres.log`,
        promised,
      );
      // At first only the backup is certain. The recovery then finds the last commit.
      expect(output).toBe("[false,true]\n[true,true]");
    });

    test("waits for a slow expiry", () => {
      const expiry = `await 'grep expired s3.log && ! pgrep -x pgbackrest'
        field .problem; cat keep.log; echo end`;
      expect(run(withS3("us-east-1 deletes-slowly"), BUCKET, WITH_DATABASE, KEEP, expiry)).toBe(
        "end",
      );
    });

    test("has a problem while the expiry fails, and repeats it", () => {
      // The next attempt begins after ten seconds.
      const expiry = `await 'grep . keep.log'; sleep 15; field .problem; touch /tmp/mended
        await 'grep expired s3.log && [[ ! $(field .problem) ]]'; echo end`;
      const output = run(withS3("us-east-1 refuses-deletes"), BUCKET, WITH_DATABASE, KEEP, expiry);
      expect(output).toMatch(/^expired backups cannot be removed: .*403.*Access Denied\nend$/);
    });
  });
});
