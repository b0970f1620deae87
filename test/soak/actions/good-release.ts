/** The operator deploys a new version that works. */
import type { CommandResult } from "../../setup/command-line.js";
import { STUCK_MS } from "../limits.js";
import { readServer } from "../site/servers.js";
import { holdsWithin, type Site } from "../site/site.js";
import { deployWords, FILES, NOTES, SHOP, type Stack } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";
import { withOutage } from "./planned-outage.js";

export const goodRelease: StepKind = (choices) => {
  const stack = choices.oneOf([SHOP, SHOP, FILES, NOTES]);
  const version = String(choices.number);
  return {
    title: `deploy version ${version} of ${stack.name}`,
    usualS: 30,
    async run(site) {
      await deployGood(site, stack, version);
    },
  };
};

/** Replaces a bad release that has stayed. A further fault may fail the correction, so it is repeated. */
export async function correctRelease(site: Site, stack: Stack, step: number): Promise<void> {
  await holdsWithin(STUCK_MS, async () => {
    const { code } = await deployGood(site, stack, `${step}-corrected`);
    return code === 0;
  });
}

function deployGood(site: Site, stack: Stack, version: string): Promise<CommandResult> {
  return withOutage(site, { refuses: stack.stopsFirst ? [stack.traffic] : [] }, () =>
    attempt(site, {
      words: deployWords(stack),
      variables: { VERSION: version },
      operation: `deploy ${stack.name}`,
      async contradiction() {
        const server = await readServer(site, stack);
        if (server.version !== version) return `${stack.server} has version ${server.version}`;
        return server.unfinishedUpdate;
      },
    }),
  );
}
