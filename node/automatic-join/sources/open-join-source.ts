/** Opens the source that `skepd --join-from` names. */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { JoinSource } from "./join-source.js";
import { PathSource } from "./path-source.js";
import { ProgramSource } from "./program-source.js";
import { WebSource } from "./web-source.js";

/** @throws InvalidArgumentError */
export function openJoinSource(text: string): JoinSource {
  const [, scheme, rest = ""] = /^([a-z][a-z0-9+.-]*):(.*)$/is.exec(text) ?? [];
  if (scheme === undefined && text !== "") return new PathSource(text);
  if (scheme === "exec" && rest.trim() !== "") return new ProgramSource(rest.trim().split(/\s+/));
  if (scheme === "https" && URL.canParse(text)) return new WebSource(new URL(text));
  // Over http, anyone on the way could send the host to a cluster of their own.
  throw new InvalidArgumentError(
    `invalid source "${text}": expected a file or directory, https://… or exec:PROGRAM`,
  );
}
