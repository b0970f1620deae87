/** The operator deletes a row by mistake, and restores the moment before from the database's archive. */
import { setTimeout as sleep } from "node:timers/promises";

import { SECOND_MS } from "../../../shared/core/time.js";
import { STUCK_MS } from "../limits.js";
import { holdsWithin, type Site } from "../site/site.js";
import { SHOP } from "../site/stacks.js";
import { outputOf } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

const LIVE = "shop_db";
const COPY = "shop_db-restored";

export const mistakenDelete: StepKind = ({ number }) => ({
  title: "delete a row, and find it in the archive",
  usualS: 100,
  async run(site) {
    if (!(await hasArchive(site)) && !(await turnArchiveOn(site))) return;
    // A visitor's order would also be missing from a scheduled backup, which a later step may restore.
    const item = `'precious-${number}'`;
    await change(site, `insert into orders (item, version) values (${item}, '0')`);
    await sleep(SECOND_MS);
    const at = new Date().toISOString().replace(/\.\d+/, "");
    await change(site, `delete from orders where item = ${item}`);

    const fromMs = Date.now();
    await attempt(site, {
      words: ["backup", "restore", "--beside", "--at", at, SHOP.volume],
      needsRepository: true,
      async contradiction() {
        const words = sqlIn(COPY, `select count(*) from orders where item = ${item}`);
        const { code, stderr, stdout } = await site.operator.run({ words, isQuiet: true });
        if (code === 0) return Number(stdout) > 0 ? undefined : "the copy lacks the row";
        // The copy ends with its host.
        return site.evidence.hadHostFaultSince(fromMs) ? undefined : stderr;
      },
    });
    await removeCopy(site);
  },
});

async function hasArchive({ managers }: Site): Promise<boolean> {
  const { Volumes } = await managers.read("GET /skep/v1/backups");
  const { Archive } = Volumes.find(({ Name }) => Name === SHOP.volumeKey) ?? {};
  return Archive !== undefined && Archive.Spans.length > 0;
}

/** The command restarts the members in turn. */
async function turnArchiveOn(site: Site): Promise<boolean> {
  const { code } = await withOutage(site, { takesHosts: true }, () =>
    attempt(site, {
      words: ["backup", "archive", SHOP.volume, ...site.archive],
      needsRepository: true,
      contradiction: async () => ((await hasArchive(site)) ? undefined : "no time can be restored"),
    }),
  );
  return code === 0;
}

function sqlIn(service: string, statement: string): string[] {
  return ["exec", service, "psql", "-Atc", statement, "app"];
}

async function change(site: Site, statement: string): Promise<void> {
  if ((await outputOf(site, sqlIn(LIVE, statement))) === undefined)
    throw new Error(`the database does not run: ${statement}`);
}

async function removeCopy({ managers, operator }: Site): Promise<void> {
  await holdsWithin(STUCK_MS, async () => {
    if ((await managers.read("GET /services")).every(({ Spec }) => Spec.Name !== COPY)) return true;
    return (await operator.run({ words: ["service", "rm", COPY] })).code === 0;
  });
}
