/** Compares the databases of a project with the deployed ones, which another release of Skep may have made. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { docsCommand } from "../../shared/model/docs-command.js";
import { isRecipe, RECIPE_LABELS } from "../../shared/model/recipe.js";
import type { Client } from "../daemon/client.js";
import { filterQuery } from "../flags/filter.js";
import { POSTGRES_CHANGES } from "../stacks/postgres/changes.js";
import { MAJOR_RELEASE, serverImage } from "../stacks/postgres/images.js";
import {
  checkKey,
  etcdKey,
  formerKey,
  RECIPE_KIND,
  RECIPE_REVISION,
} from "../stacks/postgres/recipe-file.js";
import type { Project } from "../stacks/project.js";
import type { ComposeService } from "../stacks/schema/service.js";
import { scopedName } from "../stacks/specs/stack-names.js";
import { ofStack } from "../stacks/stack-objects.js";

const ONE_BY_ONE = "the members are replaced one after the other, and writes pause once";

interface Comparison {
  readonly project: Project;
  readonly key: string;
  readonly existing: readonly Service[];
  readonly prunes: boolean;
}

/**
 * Leaves out what must not be deployed, and adds the lines of the plan. It precedes the builds, because an earlier
 * recipe must not even replace the cluster's image.
 * @throws FailedPreconditionError
 */
export async function withDeployedRecipes(
  client: Client,
  loaded: Project,
  { prune: prunes = false }: { readonly prune?: boolean },
): Promise<Project> {
  const keys = [...(loaded.model.services ?? [])]
    .filter(([, service]) => labelOf(service, RECIPE_LABELS.kind) !== undefined)
    .map(([key]) => key);
  if (keys.length === 0) return loaded;
  const existing = await client.request("GET /services", ofStack(loaded.name.trim()));
  let project = loaded;
  for (const key of keys) {
    project = await withMove(client, { project, key, existing, prunes });
    project = withRevision({ project, key, existing, prunes });
  }
  return project;
}

async function withMove(client: Client, comparison: Comparison): Promise<Project> {
  const { key } = comparison;
  const former = comparison.project.model.services?.get(formerKey(key));
  if (former === undefined) return comparison.project;
  const database = deployedService(comparison, key);
  const hasServer = database !== undefined && !isRecipe(database.Spec);
  // A user skips the check of the move by scaling the server to 0.
  const isServing = hasServer && database.Spec.Mode?.Replicated?.Replicas !== 0;
  const project = isServing ? comparison.project : without(comparison.project, [checkKey(key)]);
  const deployed = deployedService(comparison, formerKey(key));
  const hasEnded = deployed !== undefined && (await hasCompleted(client, deployed));
  if (database !== undefined && !hasServer && (deployed === undefined || hasEnded))
    return without(project, [formerKey(key)]);

  const name = fullName(project, key);
  const { major } = serverImage(former.image ?? "");
  const lines = [
    `move the roles and databases of ${former.image ?? ""} into the three members of ${name}${hasServer ? "" : ", unless they have a database"}`,
    ...(major === MAJOR_RELEASE ? [] : [`  PostgreSQL ${major} becomes ${MAJOR_RELEASE}`]),
    ...(isServing
      ? [`  ${checkKey(name)} tries the move without the rows, while ${name} still serves`]
      : []),
    `  ${name} takes no connections until all is loaded, and --timeout must allow for that time`,
    `  ${formerKey(name)} reads the former data and leaves it as it is; its host needs room for two more copies`,
  ];
  if (!hasEnded) return withLines(project, lines);
  // A service that has completed runs again only with another spec.
  const environment = new Map(former.environment).set("SKEP_RUN", String(deployed.Version.Index));
  const services = new Map(project.model.services).set(formerKey(key), { ...former, environment });
  return withLines({ ...project, model: { ...project.model, services } }, lines);
}

async function hasCompleted(client: Client, { ID }: Service): Promise<boolean> {
  const tasks = await client.request("GET /tasks", {
    query: { filters: filterQuery({ service: [ID] }) },
  });
  const [last] = tasks.toSorted((a, b) => b.Version.Index - a.Version.Index);
  return last?.Status.State === "complete";
}

function withRevision(comparison: Comparison): Project {
  const { key, project, prunes } = comparison;
  const name = fullName(project, key);
  const service = project.model.services?.get(key) ?? {};
  const { Spec: deployed } = deployedService(comparison, key) ?? {};
  if (deployed === undefined) return project;
  const { Labels: labels = {} } = deployed;
  if (!isRecipe(deployed)) {
    const isCopy = deployedService(comparison, etcdKey(key)) !== undefined;
    const line = `give ${name} the recipe of this Skep in place of the project's copy: ${ONE_BY_ONE}`;
    return isCopy ? withLines(project, [line]) : project;
  }
  const differs = (label: string): boolean => labels[label] !== labelOf(service, label);
  const revision = Number(labels[RECIPE_LABELS.revision]);
  if (revision > RECIPE_REVISION) {
    const cause = `${name} has the recipe of a later Skep`;
    if (prunes || differs(RECIPE_LABELS.settings) || differs(RECIPE_LABELS.database))
      throw new FailedPreconditionError(
        `${cause}, so this one can neither change its settings nor deploy with --prune: upgrade skep`,
      );
    const line = `leave ${name} and ${etcdKey(name)} as they are, because ${cause}`;
    return withLines(without(project, [key, etcdKey(key), formerKey(key)]), [line]);
  }
  if (differs(RECIPE_LABELS.kind))
    throw new FailedPreconditionError(
      `${name} has the data of ${labels[RECIPE_LABELS.kind] ?? ""}, on which the ${RECIPE_KIND} of this Skep cannot start: deploy with the Skep that made it, or follow ${docsCommand("postgres-details major-upgrades")}`,
    );
  if (differs(RECIPE_LABELS.database) && service["x-postgres"]?.database === undefined)
    throw new FailedPreconditionError(
      `${name} has the database ${labels[RECIPE_LABELS.database] ?? ""}, and the files name another, which may be empty: keep POSTGRES_DB and POSTGRES_USER as they were, or name the new one in x-postgres.database`,
    );
  if (revision < RECIPE_REVISION)
    return withLines(project, [
      `update ${name} to the recipe of this Skep: ${ONE_BY_ONE}`,
      ...POSTGRES_CHANGES.slice(revision).map(({ summary }) => `  ${summary}`),
      "  An earlier Skep then leaves the database as it is, and cannot change its settings.",
    ]);
  const line = `apply the changed settings to ${name}: ${ONE_BY_ONE}`;
  return differs(RECIPE_LABELS.settings) ? withLines(project, [line]) : project;
}

function labelOf({ deploy }: ComposeService, label: string): string | undefined {
  return deploy?.labels?.get(label);
}

function fullName({ name }: Project, key: string): string {
  return scopedName(name.trim(), key);
}

function deployedService({ existing, project }: Comparison, key: string): Service | undefined {
  return existing.find(({ Spec }) => Spec.Name === fullName(project, key));
}

function withLines(project: Project, lines: readonly string[]): Project {
  return { ...project, planLines: [...(project.planLines ?? []), ...lines] };
}

function without(project: Project, keys: readonly string[]): Project {
  const services = new Map<string, ComposeService>();
  for (const [key, service] of project.model.services ?? []) {
    if (keys.includes(key)) continue;
    const needed = [...(service.depends_on ?? [])].filter(([name]) => !keys.includes(name));
    services.set(key, { ...service, depends_on: new Map(needed) });
  }
  return {
    ...project,
    model: { ...project.model, services },
    leftOut: [...(project.leftOut ?? []), ...keys],
  };
}
