/** Compares the newest release of each stack with its services, and with the answers to visitors. */
import { isAcknowledged } from "../../../deploy/demo/shop/orders.js";
import { answerOf } from "../evidence.js";
import { readServer } from "../site/servers.js";
import type { Site } from "../site/site.js";
import { hasDefect, type Stack, STACKS } from "../site/stacks.js";
import { PER_SECOND } from "../site/visitors.js";
import type { Check } from "./check.js";

const LAST_ANSWERS = 10 * PER_SECOND;

export const oneRelease: Check = {
  name: "every stack ends in one release",
  run: async (site) => (await Promise.all(STACKS.map((stack) => mixtures(site, stack)))).flat(),
};

async function mixtures(site: Site, stack: Stack): Promise<string[]> {
  const { evidence, managers } = site;
  const releases = await managers.read("GET /skep/v1/stacks/:id/releases", { id: stack.name });
  const newest = releases.toSorted((a, b) => b.Number - a.Number)[0]!;
  const release = `release ${newest.Number} of ${stack.name}`;
  const findings: string[] = [];
  if (newest.Outcome !== "succeeded") findings.push(`${release} is ${newest.Outcome}`);
  if (hasDefect(newest.Source?.Files)) findings.push(`${release} has a defect`);
  for (const { Image, Name } of newest.Services) {
    const { Spec } = await managers.read("GET /services/:id", { id: Name });
    if (Spec.TaskTemplate?.ContainerSpec?.Image !== Image)
      findings.push(`${Name} has another image than in ${release}`);
  }
  const { unfinishedUpdate, version } = await readServer(site, stack);
  if (unfinishedUpdate !== undefined) findings.push(unfinishedUpdate);
  const answers = evidence.requests[stack.traffic].filter(isAcknowledged).slice(-LAST_ANSWERS);
  const served = [...new Set(answers.map((request) => answerOf(request).version))].join(" and ");
  if (served !== version)
    findings.push(`${stack.server} has version ${version}, but visitors get ${served}`);
  return findings;
}
