/** The secrets and configs of a stack, and the references of services to them. */
import type { SecretSpec } from "../../../shared/docker-api/secret.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import type { FileReference } from "../../flags/attachments.js";
import { omitUndefined } from "../../omit-undefined.js";
import type { Variables } from "../core/interpolate.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeFileObject } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import { scopedName, stackLabels } from "./stack-names.js";

const READABLE_BY_ALL = 0o444;

type Definitions = ReadonlyMap<string, ComposeFileObject> | undefined;

export interface DataSources {
  readonly variables: Variables;
  /** @throws BadValueError */
  readFile(path: string): Uint8Array;
}

/**
 * The request that creates a secret or config; undefined for an external or a generated one.
 *
 * @throws ComposeFileError without data, BadValueError if its file cannot be read
 */
export function fileObjectSpec(
  stack: string,
  [key, object]: readonly [string, ComposeFileObject],
  sources: DataSources,
): SecretSpec | undefined {
  if (object.external === true || needsValue(object)) return undefined;
  const { driver, driver_opts: options, template_driver: templating } = object;
  return omitUndefined({
    Name: object.name ?? scopedName(stack, key),
    Labels: stackLabels(stack, object.labels),
    Data: driver === undefined ? dataOf(object, sources).toString("base64") : "",
    Driver:
      driver === undefined
        ? undefined
        : omitUndefined({ Name: driver, Options: options && Object.fromEntries(options) }),
    Templating: templating === undefined ? undefined : { Name: templating },
  });
}

/** The requests that create the generated secrets, without their data. */
export function generatedSpecs(stack: string, secrets: Definitions): SecretSpec[] {
  return [...(secrets ?? [])]
    .filter(([, secret]) => needsValue(secret))
    .map(([key, { labels }]) => {
      const { [STACK_LABEL]: _stack, ...otherLabels } = stackLabels(stack, labels);
      return { Name: objectName(stack, key, secrets), Labels: otherLabels };
    });
}

/**
 * Returns whether Skep generates the secret's value. Any other source takes precedence over
 * `x-generate`, so that a project can give an included file its own password.
 */
function needsValue(secret: ComposeFileObject): boolean {
  const source = secret.file ?? secret.content ?? secret.environment ?? secret.driver;
  return secret["x-generate"] === true && secret.external !== true && source === undefined;
}

function dataOf({ file, content, environment }: ComposeFileObject, sources: DataSources): Buffer {
  if (file !== undefined) return Buffer.from(sources.readFile(file));
  if (content !== undefined) return Buffer.from(content);
  if (environment === undefined) {
    throw new ComposeFileError("needs a file, content or environment, or external: true");
  }
  const value = sources.variables.get(environment);
  if (value === undefined) throw new ComposeFileError(`the variable ${environment} is not set`);
  return Buffer.from(value);
}

/**
 * Sorts the references by name, so that reordering them in the file changes nothing.
 *
 * @throws ComposeFileError if a secret or config is not defined
 */
export function fileReferences(
  stack: string,
  references: ComposeService["secrets"],
  definitions: Definitions,
): FileReference[] {
  return (references ?? [])
    .map(({ source = "", target = source, uid = "0", gid = "0", mode = READABLE_BY_ALL }) => ({
      name: objectName(stack, source, definitions),
      file: { Name: target, UID: uid, GID: gid, Mode: mode },
    }))
    .toSorted((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
}

export function objectName(stack: string, key: string, definitions: Definitions): string {
  const definition = definitions?.get(key);
  if (definition === undefined)
    throw new ComposeFileError(`${key} is not defined at the top level`);
  return definition.name ?? scopedName(stack, key);
}
