/**
 * The hosts of a laboratory reach no registry, so they get images that are made from packages, under the
 * names of public images. A label of such a stand-in says that it is one.
 */
import { callEngine } from "../../provision/engine-api.mjs";

const LABEL = "skep.stand-in";
/** A hanging engine must not block `status`. */
const CALL_TIMEOUT_MS = 3_000;

/**
 * The label names its image, because other tags, later builds and containers inherit it.
 * @param content such as "conda-forge's Caddy 2.11.2"
 * @returns an instruction of a Dockerfile
 */
export function standInLabel(image: string, content: string): string {
  return `LABEL ${LABEL}="${image} is a stand-in, made from ${content}"`;
}

/** @returns a sentence for each stand-in that one of these engines has */
export async function listStandIns(sockets: readonly string[]): Promise<string[]> {
  const sentences = await Promise.all(sockets.map(standInsOf));
  return [...new Set(sentences.flat())].sort();
}

async function standInsOf(socket: string): Promise<string[]> {
  const call = { method: "GET", path: "/images/json", timeoutMs: CALL_TIMEOUT_MS };
  const { text } = await callEngine(socket, call);
  const images = JSON.parse(text) as { readonly Labels: Record<string, string> | null }[];
  return images.map(({ Labels }) => Labels?.[LABEL]).filter((label) => label !== undefined);
}
