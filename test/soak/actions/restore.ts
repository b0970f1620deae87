/** The operator returns a stack's data to its newest backup. */
import type { Site } from "../site/site.js";
import { SHOP, STACKS } from "../site/stacks.js";
import { outputOf, prepareRestore } from "../site/stored-items.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

const LIST_VERSIONS = ["exec", "shop_db", "psql", "-Atc", "select version from versions", "app"];

export const restore: StepKind = (choices) => {
  const stack = choices.oneOf(STACKS);
  return {
    title: `restore ${stack.volume}`,
    usualS: 35,
    async run(site) {
      const { contradiction, span, words } = await prepareRestore(site, stack);
      const migrated = stack === SHOP ? await migratedVersions(site) : undefined;
      const operation = `restore ${stack.volumeKey}`;
      const { stderr } = await withOutage(site, { refuses: [stack.traffic] }, async () => {
        const command = { words, operation, needsRepository: true, contradiction };
        const result = await attempt(site, command);
        if (migrated !== undefined) await migrateAgain(site, migrated);
        return result;
      });
      if (!stderr.includes("no data was changed"))
        site.evidence.restores.push({ ...span, untilMs: Date.now() });
    },
  };
};

async function migratedVersions(site: Site): Promise<string[]> {
  const output = await outputOf(site, LIST_VERSIONS);
  if (output === undefined) throw new Error("the versions of the shop cannot be read");
  return output.split("\n").filter(Boolean);
}

/** A version takes no order without its migration. A rollback runs none, so former versions need theirs too. */
async function migrateAgain(site: Site, versions: readonly string[]): Promise<void> {
  const restored = await migratedVersions(site);
  for (const version of versions.filter((other) => !restored.includes(other))) {
    site.evidence.note("operator", `the backup lacks the migration of version ${version}`);
    // The deployed migration may have the command of a release with a defect.
    const command = ["migrate", "node", "migrate.js"];
    const words = ["run", "-p", SHOP.name, "-e", `VERSION=${version}`, ...command];
    if ((await outputOf(site, words)) === undefined)
      throw new Error(`the migration of version ${version} keeps failing`);
  }
}
