/**
 * `skep registry login`: checks a credential with the registry, as `docker login` does, and stores
 * it in the cluster.
 */
import type { RegistryAuth } from "../../../shared/docker-api/registry.js";
import { DOCKER_HUB, registryHost } from "../../../shared/model/registry-host.js";
import { decodeText } from "../../../shared/text-file.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, UsageError } from "../../errors.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";

/** The address by which engines know Docker Hub. */
const DOCKER_HUB_ADDRESS = "https://index.docker.io/v1/";
const HTTP_NOT_IMPLEMENTED = 501;

const FLAGS = {
  "no-check": toggle("Do not check the login first, if this host cannot reach the registry"),
  password: text("Password or token; visible to other users of this host", { short: "p" }),
  "password-stdin": toggle("Read the password or token from standard input"),
  username: text("Username", { short: "u" }),
} satisfies FlagSet;

export const loginCommand = defineCommand({
  name: "login",
  summary: "Log the cluster in to an image registry, or renew a login",
  synopsis: "[OPTIONS] SERVER",
  arguments: ONE_ARGUMENT,
  flags: FLAGS,
  async run(context, { flags, args }) {
    const host = registryHost(args[0] ?? "");
    const serveraddress = host === DOCKER_HUB ? DOCKER_HUB_ADDRESS : host;
    const entered = { ...(await readLogin(context, flags)), serveraddress };
    const isChecked = flags["no-check"] !== true;
    const login = isChecked ? await checkedLogin(context, entered) : entered;
    await context.client.request("POST /skep/v1/registries/login", { body: login });
    printLine(context.stdout, "Login Succeeded");
  },
});

async function readLogin(
  context: CommandContext,
  flags: FlagValues<typeof FLAGS>,
): Promise<{ readonly username: string; readonly password: string }> {
  const { username, password } = flags;
  if (flags["password-stdin"] === true) {
    if (password !== undefined)
      throw new UsageError("--password and --password-stdin are mutually exclusive");
    if (username === undefined)
      throw new UsageError("Must provide --username with --password-stdin");
    const input = decodeText(await context.readInput(), "the standard input");
    return { username, password: notEmpty("password", input.replace(/\n$/, "")) };
  }
  if (password !== undefined)
    printLine(
      context.stderr,
      "WARNING! Using --password via the CLI is insecure. Use --password-stdin.",
    );
  return {
    username: notEmpty("username", username ?? (await context.ask("Username", "shown"))),
    password: notEmpty("password", password ?? (await context.ask("Password", "hidden"))),
  };
}

function notEmpty(what: string, value: string): string {
  if (value === "") throw new UsageError(`the ${what} is empty`);
  return value;
}

/** Some registries return a token that replaces the password. */
async function checkedLogin(
  { client, stderr }: CommandContext,
  login: RegistryAuth,
): Promise<RegistryAuth> {
  const token = await identityToken(client, login);
  if (token === "no-engine") {
    printLine(stderr, "This host has no container engine: the login was not checked.");
    return login;
  }
  if (token === "") return login;
  const { password: _, ...others } = login;
  return { ...others, identitytoken: token };
}

/**
 * @throws DaemonResponseError if the registry refuses the login, or if the engine cannot reach it
 */
async function identityToken(client: Client, body: RegistryAuth): Promise<string> {
  try {
    const reply = await client.request("POST /auth", { body });
    return reply?.IdentityToken ?? "";
  } catch (error) {
    const hasNoEngine =
      error instanceof DaemonResponseError && error.httpStatus === HTTP_NOT_IMPLEMENTED;
    if (hasNoEngine) return "no-engine";
    throw error;
  }
}
