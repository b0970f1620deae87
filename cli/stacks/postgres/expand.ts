/**
 * Replaces each `x-postgres` by the services, volumes and secrets of the recipe. The project's files take
 * precedence over them, as over an included file.
 */
import { createHash } from "node:crypto";

import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import type { Variables } from "../core/interpolate.js";
import { withoutReplaced } from "../core/merge-tags.js";
import { ComposeFileError, located } from "../core/problems.js";
import { isEnabled } from "../core/services.js";
import type { Reading } from "../core/shape.js";
import {
  entryOf,
  map,
  type MapNode,
  nodeOf,
  plainOf,
  positionOf,
  textOf,
  withEntries,
  type YamlNode,
} from "../core/yaml-tree.js";
import { composeFile } from "../schema/compose-file.js";
import { POSTGRES_KEY } from "../schema/postgres.js";
import { service as serviceShape } from "../schema/service.js";
import { buildArguments } from "./build-arguments.js";
import { isOwnService, readOwnService } from "./own-service.js";
import { checkKey, type Database, etcdKey, formerKey, recipeFile } from "./recipe-file.js";

/** The recipe cannot be what the service asks for. */
export class RecipeError extends ComposeFileError {}

interface Expansion {
  readonly stack: string;
  /** All documents of the project as they were written, for their tags. */
  readonly written: readonly YamlNode[];
  readonly profiles: readonly string[];
  readonly reading: Reading;
  readonly variablesOf: (service: string) => Variables;
  readonly readText: (path: string) => string;
}

/** These keys of the file's own service describe the database to its clients and to its hosts. */
const KEYS_OF_MEMBERS =
  `container_name cpus depends_on expose labels logging mem_limit mem_reservation networks
  oom_score_adj ports profiles shm_size ulimits x-watch`.split(/\s+/);

/** With these keys, the image of the file's own service finds its data, or creates it. */
const KEYS_OF_FORMER =
  `configs environment group_add image platform profiles pull_policy secrets shm_size user
  volumes`.split(/\s+/);

/**
 * @param root the merged files, in canonical form
 * @throws RecipeError, ComposeFileError
 */
export function withRecipes(root: MapNode, expansion: Expansion): MapNode {
  const services = entryOf(root, "services");
  let result = root;
  for (const [key, service] of services?.kind === "map" ? services.entries : []) {
    if (entryOf(service, POSTGRES_KEY) === undefined) continue;
    // The env files of an inactive service are not read, so its user and its password are unknown.
    if (entryOf(service, "image") && !isEnabled(service, expansion.profiles)) continue;
    try {
      result = withRecipe(result, key, expansion);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      const keys = error instanceof ComposeFileError ? error.keys : [POSTGRES_KEY];
      const path = ["services", key, ...keys];
      const message = located(positionOf(root, path), `${path.join(".")}: ${error.message}`);
      throw new RecipeError(message);
    }
  }
  expansion.reading.problems.throwErrors();
  return result;
}

function withRecipe(root: MapNode, key: string, expansion: Expansion): MapNode {
  const { reading } = expansion;
  const given = mapAt(root, "services", key);
  const options = mapAt(given, POSTGRES_KEY);
  const database = readDatabase(root, key, expansion);
  const read = composeFile.read(nodeOf(recipeFile(database), options), reading);
  const recipe = expansion.written
    .flatMap((written) => tagsForRecipe(written, database))
    .reduce((base, written) => withoutReplaced(base, written), read);

  const path = `services.${key}.${POSTGRES_KEY}.members`;
  const ofMembers = serviceShape.read(mapAt(options, "members"), { ...reading, path });
  const own = database.own
    ? membersOf(given, reading)
    : withEntries(given, { [POSTGRES_KEY]: undefined });
  const etcd = merged(picked(given, ["profiles"]), mapAt(root, "services", etcdKey(key)));
  // A deployment must know whether the user has chosen the database.
  const chosen = map([[POSTGRES_KEY, picked(options, ["database"])]], options);
  let project = withService(root, key, merged(merged(own, ofMembers), chosen));
  project = withService(project, etcdKey(key), merged(ofMembers, etcd));
  if (database.movesIn) {
    project = withService(project, checkKey(key), checkOf(given, ofMembers, reading));
    project = withService(project, formerKey(key), formerOf(given, reading));
    project = withoutBackups(project, given);
    warnOfMounts(key, given, reading);
  }
  return composeFile.merge(recipe, project, "compose");
}

/** The tags on the file's own service are meant for the keys of that service, and those of `members` for all with the recipe's image. */
function tagsForRecipe(written: YamlNode, { key, movesIn, own }: Database): YamlNode[] {
  const members = mapAt(written, "services", key, POSTGRES_KEY, "members");
  const services = map(
    [key, etcdKey(key), ...(movesIn ? [checkKey(key)] : [])].map(
      (name) => [name, members] as const,
    ),
    members,
  );
  return [
    own ? withService(written, key, undefined) : written,
    map([["services", services]], members),
  ];
}

function readDatabase(root: MapNode, key: string, expansion: Expansion): Database {
  const { readText, stack } = expansion;
  const given = mapAt(root, "services", key);
  const model = composeFile.valueOf(root);
  const service = serviceShape.valueOf(given);
  const own = isOwnService(service) ? readOwnService({ key, service, model, readText }) : undefined;
  for (const added of [etcdKey(key), ...(service.image ? [checkKey(key), formerKey(key)] : [])])
    if (model.services?.get(added)?.image !== undefined)
      throw new ComposeFileError(`x-postgres needs the name ${added}: rename that service`);
  const secret = `${key}_password`;
  if (own?.password && "definition" in own.password && model.secrets?.has(secret))
    throw new ComposeFileError(
      `x-postgres needs the name of the secret ${secret}: rename that secret, or name it in POSTGRES_PASSWORD_FILE`,
    );
  const options = service[POSTGRES_KEY] ?? {};
  const written = entryOf(entryOf(given, POSTGRES_KEY), "patroni");
  const patroni = written && plainOf(written);
  // A later Skep must get the same digest, so it covers only what the user has written.
  const settings = canonicalText([
    plainOf(withEntries(mapAt(given, POSTGRES_KEY), { setup: undefined })),
    options.setup === undefined ? "" : readText(options.setup),
    service.command ?? [],
    own?.user ?? "",
  ]);
  return {
    stack,
    key,
    name: options.database ?? own?.database ?? "app",
    own,
    movesIn: service.image !== undefined,
    buildArguments: buildArguments({ options, own, patroni, readText }),
    settingsDigest: createHash("sha256").update(settings).digest("hex").slice(0, 12),
    variables: expansion.variablesOf(key),
  };
}

/** The members have host names of their own, so the service's host name becomes an alias. */
function membersOf(given: MapNode, reading: Reading): MapNode {
  const hostname = textOf(entryOf(given, "hostname"));
  const attachment = hostname === undefined ? null : { aliases: [hostname] };
  const networks = networksOf(given).map((name) => [name, attachment]);
  const added = nodeOf({ networks: Object.fromEntries(networks) as object }, given);
  const deploy = picked(mapAt(given, "deploy"), ["resources"]);
  const kept = withEntries(picked(given, KEYS_OF_MEMBERS), { deploy });
  return mapAt(merged(kept, serviceShape.read(added, reading)));
}

/** The check has the members' image. It reaches the running server as a client does, and has none of its aliases. */
function checkOf(given: MapNode, ofMembers: YamlNode, reading: Reading): YamlNode {
  const networks = serviceShape.read(nodeOf({ networks: networksOf(given) }, given), reading);
  const image = picked(mapAt(ofMembers), ["build", "image", "platform", "pull_policy"]);
  const deploy = picked(mapAt(ofMembers, "deploy"), ["placement"]);
  return merged(merged(picked(given, ["profiles"]), withEntries(image, { deploy })), networks);
}

function networksOf(given: MapNode): string[] {
  const names = [...(serviceShape.valueOf(given).networks?.keys() ?? [])];
  return names.length > 0 ? names : ["default"];
}

/** The entrypoint replaces the image's command too. The constraints may be what finds the data. */
function formerOf(given: MapNode, reading: Reading): YamlNode {
  const words = serviceShape.valueOf(given).command ?? [];
  const command = words[0] === "postgres" ? words : ["postgres", ...words];
  const deploy = picked(mapAt(given, "deploy"), ["placement"]);
  const kept = withEntries(picked(given, KEYS_OF_FORMER), { deploy });
  return merged(kept, serviceShape.read(nodeOf({ command }, given), reading));
}

/** No server runs on the former volumes that could make a dump. */
function withoutBackups(root: MapNode, given: MapNode): MapNode {
  let volumes = mapAt(root, "volumes");
  for (const { source = "" } of serviceShape.valueOf(given).volumes ?? []) {
    const volume = entryOf(volumes, source);
    if (volume?.kind === "map" && hasDump(entryOf(volume, "x-backup")))
      volumes = withEntries(volumes, { [source]: withEntries(volume, { "x-backup": undefined }) });
  }
  return withEntries(root, { volumes });
}

function hasDump(policy: YamlNode | undefined): boolean {
  return (entryOf(policy, "preset") ?? entryOf(policy, "dump")) !== undefined;
}

function warnOfMounts(key: string, given: MapNode, { problems }: Reading): void {
  const { environment, volumes = [] } = serviceShape.valueOf(given);
  const used = [...(environment?.values() ?? [])];
  const usual = /^\/(var\/lib\/postgresql|docker-entrypoint-initdb\.d|etc\/(localtime|timezone))/;
  for (const [index, { target = "" }] of volumes.entries())
    if (!usual.test(target) && !used.some((value) => value?.startsWith(target)))
      problems.warn(
        positionOf(given, ["volumes", index]),
        `services.${key}.volumes: the members do not get ${target}: if they need it, add it to ${POSTGRES_KEY}.members`,
      );
}

function merged(base: YamlNode, over: YamlNode): YamlNode {
  return serviceShape.merge(base, over, "compose");
}

function picked(node: MapNode, keys: readonly string[]): MapNode {
  return map(
    [...node.entries].filter(([key]) => keys.includes(key)),
    node,
  );
}

/** A missing mapping is empty. */
function mapAt(node: YamlNode, ...keys: readonly string[]): MapNode {
  const found = keys.reduce<YamlNode | undefined>((parent, key) => entryOf(parent, key), node);
  return found?.kind === "map" ? found : map([], { at: node.at });
}

function withService(root: YamlNode, key: string, service: YamlNode | undefined): MapNode {
  const services = withEntries(mapAt(root, "services"), { [key]: service });
  return withEntries(mapAt(root), { services });
}
