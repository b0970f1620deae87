/** The troubles of backups and certificates. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";

import { shellWord } from "../../shared/core/shell-word.js";
import { DAY_MS, SECOND_MS } from "../../shared/core/time.js";
import { selfSigned } from "../../test/routes/self-signed.js";
import { IDLE, type Site } from "./site.js";
import type { Trouble } from "./trial.js";

/** A certificate is a problem from this long before its end. */
const NOTICE_MS = 14 * DAY_MS;

/** Creates a service with a volume of the same name, on the only host that no trouble disturbs. */
export function createWithPolicy(
  site: Site,
  name: string,
  policy: Readonly<Record<string, string>>,
): Promise<void> {
  const labels = Object.entries(policy).map(
    ([key, value]) => `--label skep.backup.${name}.${key}=${shellWord(value)}`,
  );
  return site.createService(name, IDLE, [
    `--mount source=${name},target=/data --constraint node.hostname==${site.manager}`,
    ...labels,
  ]);
}

export async function setUpRepository(site: Site): Promise<void> {
  await site.run('skep backup setup --schedule @yearly --password-file password "$PWD/repository"');
}

export const NO_REPOSITORY: Trouble = {
  kind: "backup.repository",
  subject: "repository",
  async run(site, trial) {
    await createWithPolicy(site, "uploads", { schedule: "@yearly" });
    const { CreatedAt } = await site.api.request("GET /services/:id", { id: "uploads" });
    await trial.notice(Date.parse(CreatedAt));
    await site.run(
      trial.advised("skep backup setup", { FILE: "password", REPOSITORY: '"$PWD/repository"' }),
    );
  },
};

export const FAILING_BACKUP: Trouble = {
  kind: "backup.failing",
  subject: "ledger",
  async run(site, trial) {
    const dump = "mkdir -p /site/dumped; cat /site/rows";
    await createWithPolicy(site, "ledger", { dump, load: "cat" });
    await site.run("! skep backup run ledger");
    await trial.notice(await site.markedAtMs("dumped"));
    site.write("rows", "1");
    await site.run(trial.advised("skep backup"));
  },
};

export const UNVERIFIED_BACKUP: Trouble = {
  kind: "backup.unverified",
  subject: "photos",
  async run(site, trial) {
    await createWithPolicy(site, "photos", { check: "test -e /data/index" });
    await site.run("skep exec photos touch /data/photo; ! skep backup run photos");
    await trial.notice(Date.now());
    await site.run("skep exec photos touch /data/index");
    await site.run(trial.advised("skep backup"));
  },
};

export const FAILING_ARCHIVE: Trouble = {
  kind: "backup.archive",
  subject: "journal@replicated",
  async run(site, trial) {
    const report = (problem: string): string =>
      site.write("archive", JSON.stringify({ address: "s3:x", database: "1", spans: [], problem }));
    report("no route to host");
    const commands = {
      dump: "echo",
      load: "cat",
      archive: "mkdir -p /site/asked; cat /site/archive #",
    };
    await createWithPolicy(site, "journal", {
      ...commands,
      replicated: "true",
      archive_secret: "none",
    });
    await trial.notice(await site.markedAtMs("asked"));
    report("");
  },
};

/** The only copy is removed while two hand-made ones exist, so Skep cannot know which of them is meant. */
export const UNDECIDED_COPIES: Trouble = {
  kind: "volume.copies",
  subject: "notes",
  async run(site, trial) {
    await createWithPolicy(site, "notes", {});
    await site.run("until skep exec notes true; do sleep 1; done; skep service scale notes=0");
    for (const host of ["host2", "host3"]) await site.runOn(host, "docker volume create notes");
    await site.run('until [ "$(skep volume ls | grep -c "^notes ")" = 3 ]; do sleep 1; done');
    const sinceMs = Date.now();
    await site.run(`skep volume rm --node ${site.manager} notes`);
    await trial.notice(sinceMs);
    await site.run(trial.advised("skep volume revert"));
  },
};

export const EXPIRING_ROUTE: Trouble = {
  kind: "certificate.route",
  subject: "own.test",
  async run(site, trial) {
    await writeCertificate(site, "old.pem", NOTICE_MS - DAY_MS);
    await site.run("skep secret create own-tls old.pem");
    await site.createService("own", "httpd -f -p 80", ["--route own.test:80,cert=own-tls"]);
    const { CreatedAt } = await site.api.request("GET /services/:id", { id: "own" });
    await trial.notice(Date.parse(CreatedAt));
    await writeCertificate(site, "new.pem", 90 * DAY_MS);
    await site.run(trial.advised("skep secret", { FILE: "new.pem" }));
  },
};

async function writeCertificate(site: Site, file: string, leftMs: number): Promise<void> {
  const lifeMs = 90 * DAY_MS;
  const { certificatePem, keyPem } = await selfSigned(["own.test"], {
    lifeMs,
    nowMs: Date.now() + leftMs - lifeMs,
  });
  site.write(file, certificatePem + keyPem);
}

export const EXPIRING_CLIENT: Trouble = {
  kind: "certificate.client",
  subject: "pipeline",
  async run(site, trial) {
    await site.run(
      `skep client-cert create --role viewer --expiry ${NOTICE_MS + 5 * SECOND_MS}ms pipeline`,
    );
    const { validTo } = new X509Certificate(readFileSync(site.path("pipeline/cert.pem")));
    await trial.notice(Date.parse(validTo) - NOTICE_MS);
    await site.run(trial.advised("skep client-cert create", { DIRECTORY: "renewed" }));
  },
};
