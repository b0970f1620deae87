/** Reads the releases of a stack, and the argument that names one. */
import type { ShownRelease } from "../../../shared/docker-api/release.js";
import type { Client } from "../../daemon/client.js";
import { UsageError } from "../../errors.js";
import { unless } from "../../optional-answer.js";

/** Lists the releases, oldest first. @throws UsageError if there are none */
export async function findReleases(
  client: Client,
  stack: string,
): Promise<readonly ShownRelease[]> {
  const releases = await unless(
    "missing",
    client.request("GET /skep/v1/stacks/:id/releases", { id: stack }),
  );
  if (releases === undefined)
    throw new UsageError("this manager stores no releases: update its skepd");
  if (releases.length > 0) return releases;
  throw new UsageError(
    `stack ${stack} has no releases: \`skep deploy\` and \`skep stack deploy\` store them`,
  );
}

/** @throws UsageError */
export function releaseNumber(argument: string | undefined): number | undefined {
  if (argument === undefined) return undefined;
  if (/^[1-9]\d{0,8}$/.test(argument)) return Number(argument);
  throw new UsageError(
    `"${argument}" is not the number of a release: name a stack with -p, and use \`skep service\` for a single service`,
  );
}
