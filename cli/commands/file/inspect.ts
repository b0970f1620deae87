/** `skep secret inspect`, `skep config inspect`. */
import type { Config } from "../../../shared/docker-api/config.js";
import type { Secret } from "../../../shared/docker-api/secret.js";
import { AT_LEAST_ONE_ARGUMENT, type Command, defineCommand } from "../../command.js";
import { parseResponse } from "../../daemon/client.js";
import { namesOf } from "../../flags/completion-sources.js";
import { goTimestamp } from "../../output/human.js";
import { INSPECT_FLAGS, printInspected } from "../../output/inspect.js";
import { line, page, pairLines, section } from "../../output/page.js";

export function inspectCommand(kind: "secret" | "config"): Command {
  const type = kind === "secret" ? "Secret" : "Config";
  const noun = kind.toUpperCase();
  return defineCommand({
    name: "inspect",
    summary: `Display detailed information on one or more ${kind}s`,
    synopsis: `[OPTIONS] ${noun} [${noun}...]`,
    arguments: AT_LEAST_ONE_ARGUMENT,
    completion: namesOf(kind),
    flags: INSPECT_FLAGS,
    async run({ client, stdout }, { flags, args }) {
      await printInspected(stdout, flags, {
        references: args,
        fetch: (reference) => client.requestText(`GET /${kind}s/:id`, { id: reference }),
        type,
        renderPage: (answer) => {
          const file = parseResponse(answer);
          return Promise.resolve(kind === "secret" ? secretPage(file) : configPage(file));
        },
      });
    },
  });
}

function secretPage({ ID: id, Spec: spec, CreatedAt, UpdatedAt }: Secret): string {
  return page([
    `ID:              ${id}`,
    `Name:              ${spec.Name ?? ""}`,
    section("Labels:", pairLines(" - ", spec.Labels)),
    `Driver:            ${spec.Driver?.Name ?? ""}`,
    `Created at:        ${goTimestamp(CreatedAt)}`,
    `Updated at:        ${goTimestamp(UpdatedAt)}`,
  ]);
}

function configPage({ ID: id, Spec: spec, CreatedAt, UpdatedAt }: Config): string {
  return page([
    `ID:\t\t\t${id}`,
    line("Name:\t\t\t", spec.Name),
    section("Labels:", pairLines(" - ", spec.Labels)),
    `Created at:            \t${goTimestamp(CreatedAt)}`,
    `Updated at:            \t${goTimestamp(UpdatedAt)}`,
    "Data:",
    Buffer.from(spec.Data ?? "", "base64").toString(),
  ]);
}
