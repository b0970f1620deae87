/** Matches nodes against the platforms of an image. */
import type { Platform } from "../docker-api/platform.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { canonicalArchitecture } from "./constraint.js";
import { containerOptions } from "./container-options.js";
import type { Node } from "./node.js";

/** The option `platform` takes precedence over the platforms of the image. */
export function platformsOf({ ContainerSpec, Placement }: TaskSpec): readonly Platform[] {
  const { platform } = containerOptions(ContainerSpec);
  if (platform === undefined) return Placement?.Platforms ?? [];
  const [os = "", architecture = ""] = platform.split("/");
  // WebAssembly runs wherever its runtime is.
  return architecture.startsWith("wasm") ? [] : [{ OS: os, Architecture: architecture }];
}

/**
 * @param platforms the node must match one of them; every node matches an empty list or an empty
 * platform
 */
export function matchesPlatform(node: Node, platforms: readonly Platform[]): boolean {
  const named = platforms.filter(({ OS, Architecture }) => OS || Architecture);
  return named.length === 0 || named.some((platform) => runs(node, platform));
}

/** A node has no description before its first session; it is not ready then either. */
function runs(node: Node, required: Platform): boolean {
  const own = node.description?.Platform;
  const sameOs = !required.OS || own?.OS?.toLowerCase() === required.OS.toLowerCase();
  const wanted = canonicalArchitecture(required.Architecture ?? "");
  const actual = canonicalArchitecture(own?.Architecture ?? "");
  // Nodes report the version too: armv7l.
  return sameOs && ["", actual, actual.replace(/^armv.*/, "arm")].includes(wanted);
}
