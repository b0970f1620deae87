/**
 * `--with-registry-auth`: reads the credentials stored by `docker login` for the image's registry,
 * in the format of the `X-Registry-Auth` header.
 */
import { spawnSync } from "node:child_process";
import { homedir } from "node:os";
import { join } from "node:path";

import { encodeRegistryAuth } from "../../shared/registry-auth-header.js";
import type { CommandContext } from "../context.js";
import { BadValueError, UsageError } from "../errors.js";

/** The key of Docker Hub in `config.json`, for every alias of it. */
const DOCKER_HUB = "https://index.docker.io/v1/";

/** User name of a credential helper for an identity token instead of a password. */
const TOKEN_USER = "<token>";

interface DockerConfig {
  readonly auths?: Readonly<Record<string, StoredAuth>>;
  readonly credsStore?: string;
  readonly credHelpers?: Readonly<Record<string, string>>;
}

interface StoredAuth {
  /** `user:password` in base64. */
  readonly auth?: string;
  readonly identitytoken?: string;
}

/**
 * Without credentials, the result is an encoded empty object, and the daemon accesses the registry
 * anonymously.
 */
export function registryAuthFor(image: string, context: CommandContext): string {
  const registry = registryOf(image);
  const config = dockerConfig(context);
  const helper = config.credHelpers?.[registry] ?? config.credsStore ?? "";
  const auth = helper === "" ? fromFile(config, registry) : fromHelper(helper, registry);
  return encodeRegistryAuth(JSON.stringify(auth));
}

/** The first component of the image name, if it looks like a host. */
function registryOf(image: string): string {
  const [first = "", ...rest] = image.split("/");
  const isHost = rest.length > 0 && (/[.:]/.test(first) || first === "localhost");
  return !isHost || /^(index\.)?docker\.io$/.test(first) ? DOCKER_HUB : first;
}

function dockerConfig(context: CommandContext): DockerConfig {
  const folder = context.env["DOCKER_CONFIG"] ?? join(homedir(), ".docker");
  const path = join(folder, "config.json");
  let text: string;
  try {
    text = context.readText(path);
  } catch (error) {
    // The file does not exist before the first `docker login`.
    if (error instanceof BadValueError) return {};
    throw error;
  }
  try {
    return JSON.parse(text) as DockerConfig;
  } catch (cause) {
    throw new UsageError(`${path} is not JSON`, { cause });
  }
}

function fromFile(config: DockerConfig, registry: string): object {
  const entry = Object.entries(config.auths ?? {}).find(([name]) => sameRegistry(name, registry));
  if (entry === undefined) return {};
  const [serveraddress, { auth = "", identitytoken }] = entry;
  const [username = "", ...password] = Buffer.from(auth, "base64").toString("utf8").split(":");
  return identitytoken === undefined
    ? { username, password: password.join(":"), serveraddress }
    : { username, identitytoken, serveraddress };
}

function sameRegistry(stored: string, registry: string): boolean {
  const bare = (name: string): string => name.replace(/^https?:\/\//, "").replace(/\/[^]*/, "");
  return stored === registry || bare(stored) === bare(registry);
}

/** Runs a Docker credential helper: registry name on stdin, JSON on stdout. */
function fromHelper(helper: string, registry: string): object {
  const program = `docker-credential-${helper}`;
  const { status, stdout, error } = spawnSync(program, ["get"], { input: registry });
  if (error !== undefined) throw new UsageError(`cannot run ${program}: ${error.message}`);
  // The helper has no credentials for this registry.
  if (status !== 0) return {};
  const { Username: username = "", Secret: secret = "" } = JSON.parse(stdout.toString()) as {
    readonly Username?: string;
    readonly Secret?: string;
  };
  return username === TOKEN_USER
    ? { identitytoken: secret, serveraddress: registry }
    : { username, password: secret, serveraddress: registry };
}
