/** The name that registries give to a piece of content. */
import { createHash } from "node:crypto";

export function digestOf(content: string | Uint8Array): string {
  return `sha256:${createHash("sha256").update(content).digest("hex")}`;
}
