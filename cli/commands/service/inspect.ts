/** `skep service inspect`: services as JSON, through a template, or as a readable page. */
import type { JsonText } from "../../../shared/docker-api/json-text.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { type Client, parseResponse } from "../../daemon/client.js";
import { DaemonResponseError, UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { INSPECT_FLAGS, printInspected } from "../../output/inspect.js";

export const inspectCommand = defineCommand({
  name: "inspect",
  summary: "Display detailed information on one or more services",
  synopsis: "[OPTIONS] SERVICE [SERVICE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: INSPECT_FLAGS,
  async run({ client, stdout, clock }, { flags, args }) {
    await printInspected(stdout, flags, {
      references: args,
      fetch: (reference) => fetchService(client, reference),
      type: "Service",
      renderPage: async (answer) => {
        const { servicePage } = await import("../../output/service-page.js");
        const service = parseResponse(answer);
        const networkNames = await networkNamesOf(client, service);
        const { Canaries: canaries } =
          service.UpdateStatus?.Canaries === undefined
            ? {}
            : await client.request("GET /skep/v1/services/:id/explain", { id: service.ID });
        return servicePage(service, { networkNames, canaries, wallMs: clock.wallMs() });
      },
    });
  },
});

/** A network that is missing or not accessible is shown by its id. */
async function networkNamesOf(client: Client, service: Service): Promise<Map<string, string>> {
  const names = new Map<string, string>();
  for (const { Target: id = "" } of service.Spec.TaskTemplate?.Networks ?? []) {
    try {
      const network = await client.request("GET /networks/:id", { id, query: { scope: "swarm" } });
      names.set(network.Id, network.Name);
    } catch (error) {
      if (!(error instanceof DaemonResponseError)) throw error;
    }
  }
  return names;
}

async function fetchService(client: Client, reference: string): Promise<JsonText<Service>> {
  try {
    return await client.requestText("GET /services/:id", {
      id: reference,
      query: { insertDefaults: true },
    });
  } catch (error) {
    if (!(error instanceof DaemonResponseError) || error.httpStatus !== 404) throw error;
    throw new UsageError(`no such service: ${reference}`, { cause: error });
  }
}
