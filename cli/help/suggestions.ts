/** What the user probably meant by a command that does not exist. */
import { nearest } from "../../shared/model/similar-word.js";
import { UsageError } from "../errors.js";

/** Commands of Compose, Docker and other tools, and the closest ones of Skep. */
export const FOREIGN_COMMANDS: ReadonlyMap<string, string> = new Map([
  ["apply", "deploy"],
  ["compose", "deploy"],
  ["down", "stack rm STACK"],
  ["health", "status"],
  ["images", "image ls"],
  ["init", "cluster up HOST..."],
  ["inspect", "service inspect SERVICE"],
  ["join", "cluster add HOST"],
  ["login", "registry login SERVER"],
  ["logout", "registry logout SERVER"],
  ["ls", "stack ls"],
  ["man", "docs"],
  ["manual", "docs"],
  ["plan", "deploy --plan"],
  ["push", "image push IMAGE"],
  ["rm", "service rm SERVICE"],
  ["setup", "cluster up HOST..."],
  ["start", "deploy"],
  ["stats", "service stats"],
  ["stop", "scale SERVICE=0"],
  ["up", "deploy"],
  ["update", "deploy"],
  ["upgrade", "cluster upgrade"],
]);

/** Within a group: a verb of other tools, and ours in the order of preference. */
const FOREIGN_VERBS: ReadonlyMap<string, readonly string[]> = new Map([
  ["add", ["create"]],
  ["create", ["up", "deploy", "run"]],
  ["delete", ["rm", "remove", "revoke"]],
  ["describe", ["explain", "inspect"]],
  ["get", ["ls"]],
  ["init", ["up", "setup"]],
  ["status", ["ps", "check", "ls"]],
]);

/** @param path the path of the program or of a group @param known the commands below that path */
export function unknownCommand(
  path: string,
  word: string,
  known: readonly { readonly name: string }[],
): UsageError {
  const names = known.map(({ name }) => name);
  const foreign = path.includes(" ")
    ? FOREIGN_VERBS.get(word)?.find((verb) => names.includes(verb))
    : FOREIGN_COMMANDS.get(word);
  const meant = foreign ?? nearest(word, names);
  const hint = meant === undefined ? `see '${path} --help'` : `did you mean '${path} ${meant}'?`;
  return new UsageError(`unknown command: ${path} ${word} (${hint})`);
}
