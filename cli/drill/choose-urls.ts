/** Chooses the URLs of a live drill, and finds the stack of each. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { printable } from "../../shared/printable-text.js";
import { type CommandContext, printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { listRoutes } from "../operations/routes.js";
import type { DrillUrl } from "./core/drill-results.js";
import { type Probe, urlProbe } from "./probe-url.js";

/** @throws UsageError if a URL that the user has named already fails */
export async function chooseUrls(
  { client, stderr }: CommandContext,
  services: readonly Service[],
  given: readonly string[] | undefined,
): Promise<{ readonly probe: Probe; readonly urls: readonly DrillUrl[] }> {
  const { LocalRoot, Routes } = await listRoutes(client);
  const probe = urlProbe(LocalRoot);
  const longestFirst = Routes.toSorted((a, b) => b.URL.length - a.URL.length);
  const check = async (url: string): Promise<DrillUrl> => {
    const route = longestFirst.find(({ URL }) => `${url}/`.startsWith(`${URL}/`));
    const service = services.find(({ ID }) => ID === route?.ServiceID);
    const known = { url, ...(service && { stack: service.Spec.Labels?.[STACK_LABEL] ?? "" }) };
    if (given === undefined && url.includes("*"))
      return { ...known, skipReason: "it has a wildcard" };
    const failure = await probe(url);
    if (failure === undefined) return known;
    const problem = printable(`${url} fails before the drill: ${failure}`);
    if (given !== undefined) throw new UsageError(problem);
    printLine(stderr, `WARNING: ${problem}. It is not probed.`);
    return { ...known, skipReason: `it failed before the drill: ${failure}` };
  };
  const all = new Set(given ?? Routes.map(({ URL }) => URL));
  return { probe, urls: await Promise.all([...all].map(check)) };
}
