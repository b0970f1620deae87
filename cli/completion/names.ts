/** Fetches names of cluster objects for completion, within a short timeout. */
import type { Node } from "../../shared/docker-api/node-spec.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { shortCopyId } from "../../shared/model/volumes/volume-words.js";
import type { Clock } from "../../shared/ports/clock.js";
import { printable } from "../../shared/printable-text.js";
import type { Client } from "../daemon/client.js";
import { UsageError } from "../errors.js";
import type { NamedObject } from "../flags/completion-sources.js";

/** A completion that takes longer is of no use at a prompt. */
const TIMEOUT_MS = 2000;

export async function namesFromDaemon(
  client: Client,
  clock: Clock,
  object: NamedObject,
): Promise<readonly string[]> {
  const timeout = new AbortController();
  const timer = clock.after(TIMEOUT_MS, () => {
    timeout.abort(new UsageError("no answer in time"));
  });
  try {
    const names = await fetchNames(client, object, timeout.signal);
    // A name with control characters would end a line of the answer, or control the terminal.
    return names.filter((name) => name === printable(name));
  } catch (error) {
    if (error instanceof ClusterError) return [];
    throw error;
  } finally {
    timer.cancel();
  }
}

async function fetchNames(
  client: Client,
  object: NamedObject,
  signal: AbortSignal,
): Promise<readonly string[]> {
  switch (object) {
    case "service": {
      const services = await client.request("GET /services", { signal });
      return services.map(({ Spec: spec, ID: id }) => spec.Name ?? id);
    }
    case "stack": {
      const services = await client.request("GET /services", { signal });
      const stacks = services.map(({ Spec: spec }) => spec.Labels?.[STACK_LABEL]);
      return [...new Set(stacks.filter((name) => name !== undefined))];
    }
    case "task": {
      const tasks = await client.request("GET /tasks", { signal });
      return tasks.map(({ ID: id }) => id);
    }
    case "node":
      return nodeNames(await client.request("GET /nodes", { signal }));
    case "network": {
      const networks = await client.request("GET /networks", { signal });
      return networks.map(({ Name: name }) => name);
    }
    case "registry": {
      const logins = await client.request("GET /skep/v1/registries", { signal });
      return logins.map(({ Server: server }) => server);
    }
    case "volume":
    case "copy": {
      const copies = await client.request("GET /skep/v1/volumes", { signal, query: { all: true } });
      const names = copies
        .filter(({ Role }) => Role !== "scratch")
        .flatMap((copy) => (object === "copy" ? [shortCopyId(copy)] : [copy.Name, copy.Key ?? ""]));
      return [...new Set(names)].filter((name) => name !== "");
    }
    case "backup": {
      const { Volumes } = await client.request("GET /skep/v1/backups", { signal });
      return Volumes.map(({ Name: name }) => name);
    }
    case "operation": {
      const operations = await client.request("GET /skep/v1/operations", { signal });
      return operations.map(({ ID }) => ID);
    }
    case "problem": {
      const { Open } = await client.request("GET /skep/v1/problems", { signal });
      return [...new Set(Open.flatMap(({ ID, Subject }) => [Subject.Name, ID]))];
    }
    case "webhook": {
      const webhooks = await client.request("GET /skep/v1/webhooks", { signal });
      return webhooks.map(({ Name: name }) => name);
    }
    case "secret":
    case "config": {
      const found = await client.request(`GET /${object}s`, { signal });
      return found.map(({ Spec: spec, ID: id }) => spec.Name ?? id);
    }
  }
}

/** Nodes that share a hostname are offered by id. */
function nodeNames(nodes: readonly Node[]): string[] {
  const hostnames = nodes.map(({ Description: description }) => description.Hostname ?? "");
  return nodes.map(({ ID: id, Description: { Hostname: name = "" } }) =>
    name !== "" && hostnames.filter((other) => other === name).length === 1 ? name : id,
  );
}
