/** `skep service ps`: lists the tasks of services with their nodes, states and errors. */
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import type { Client } from "../../daemon/client.js";
import { PartialFailureError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { filterQuery, withFilter } from "../../flags/filter.js";
import { createNameResolver, IDS_AS_NAMES } from "../../output/name-resolver.js";
import { printTasks, TASK_LIST_FLAGS } from "../../output/task-list.js";
import { resolveSelf } from "../node/self.js";

export const psCommand = defineCommand({
  name: "ps",
  summary: "List the tasks of one or more services",
  synopsis: "[OPTIONS] SERVICE [SERVICE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: TASK_LIST_FLAGS,
  async run({ client, stdout, clock }, { flags, args }) {
    const { found, missing } = await findServices(client, args);
    if (found.length === 0) throw new PartialFailureError(missing);
    let filters = await resolveSelf(client, flags.filter ?? {});
    for (const { ID: id } of found) filters = withFilter(filters, "service", id);
    const query = { filters: filterQuery(filters) };
    const tasks = await client.request("GET /tasks", { query });
    const names = flags["no-resolve"] === true ? IDS_AS_NAMES : createNameResolver(client);
    await printTasks({ stdout, names, wallMs: clock.wallMs() }, tasks, flags);
    if (missing.length > 0) throw new PartialFailureError(missing);
  },
});

interface FoundServices {
  readonly found: readonly Service[];
  /** An error message for each service that does not exist. */
  readonly missing: readonly string[];
}

async function findServices(client: Client, references: readonly string[]): Promise<FoundServices> {
  const listed = async (key: "id" | "name"): Promise<readonly Service[]> => {
    const filters = references.reduce((all, reference) => withFilter(all, key, reference), {});
    return client.request("GET /services", { query: { filters: filterQuery(filters) } });
  };
  const [byId, byName] = await Promise.all([listed("id"), listed("name")]);
  const found: Service[] = [];
  const missing: string[] = [];
  for (const reference of references) {
    const service = pickService(reference, byId, byName);
    if (service === undefined) missing.push(`no such service: ${reference}`);
    else found.push(service);
  }
  return { found, missing };
}

/**
 * Matches the full id, then the full name, then a unique id prefix; the API's filters match
 * prefixes of both.
 */
function pickService(
  reference: string,
  byId: readonly Service[],
  byName: readonly Service[],
): Service | undefined {
  const exact =
    byId.find(({ ID: id }) => id === reference) ??
    byName.find(({ Spec: spec }) => spec.Name === reference);
  if (exact !== undefined) return exact;
  const [only, ...others] = byId.filter(({ ID: id }) => id.startsWith(reference));
  if (others.length > 0) {
    throw new PartialFailureError([`multiple services found with provided prefix: ${reference}`]);
  }
  return only;
}
