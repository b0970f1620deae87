/** Finds an image that no registry has: in the cluster's store, or only on some hosts. */
import { STORE_HOST, storeNameOf } from "../../shared/model/stored-image.js";
import type { Client } from "../daemon/client.js";
import { unless } from "../optional-answer.js";

const HOSTS_SHOWN = 3;

export function nameOfCopy(image: string): string {
  return `${STORE_HOST}/${storeNameOf(image)}`;
}

/** Finds the copy of an image that `skep image push` has stored in the cluster. */
export async function storedCopyOf(
  client: Client,
  image: string,
): Promise<{ name: string; digest: string; isOfAdmin: boolean } | undefined> {
  const name = nameOfCopy(image);
  // A manager of an earlier release lacks this route, and also the route of `unshippedWarning`.
  const images = await unless("missing", client.request("GET /skep/v1/images"));
  const found = images?.find(({ Names }) => Names.includes(name));
  return found && { name, digest: found.ID, isOfAdmin: found.AdminNames.includes(name) };
}

/** Warns of an image that only some hosts have. @returns undefined if all hosts have it, or none */
export async function unshippedWarning(client: Client, image: string): Promise<string | undefined> {
  const asked = client.request("GET /skep/v1/image-hosts", { query: { image } });
  const { Having: having = [], Lacking: lacking = [] } = (await unless("missing", asked)) ?? {};
  const [first] = having;
  if (first === undefined || lacking.length === 0) return undefined;
  const more = having.length > HOSTS_SHOWN ? ` and ${having.length - HOSTS_SHOWN} more` : "";
  return `image ${image} is in no registry, and only on ${having.slice(0, HOSTS_SHOWN).join(", ")}${more}, so its tasks cannot run elsewhere. Ship it with: skep image push --from ${first} ${image}`;
}
