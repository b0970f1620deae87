import { createHash } from "node:crypto";

/** The name that registries give to this content. */
export function digestOf(content: string | Uint8Array): string {
  return `sha256:${createHash("sha256").update(content).digest("hex")}`;
}
