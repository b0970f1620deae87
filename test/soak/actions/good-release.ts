/** The operator deploys a new version that works. */
import { readServer } from "../site/servers.js";
import type { Site } from "../site/site.js";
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
    run: (site) => deployGood(site, stack, version),
  };
};

export async function deployGood(site: Site, stack: Stack, version: string): Promise<void> {
  await withOutage(site, { refuses: stack.stopsFirst ? [stack.traffic] : [] }, () =>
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
