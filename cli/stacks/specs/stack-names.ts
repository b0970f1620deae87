/** Names and labels by which the objects of a stack are found again, as `docker stack` sets them. */
import { STACK_LABEL } from "../../../shared/model/stack.js";

export function scopedName(stack: string, name: string): string {
  return `${stack}_${name}`;
}

export function stackLabels(
  stack: string,
  own: ReadonlyMap<string, string> = new Map(),
): Record<string, string> {
  return { ...Object.fromEntries(own), [STACK_LABEL]: stack };
}

/** Turns any text into a valid name for a volume, a config or a secret. */
export function slug(text: string): string {
  return text.replaceAll(/[^\w.-]/g, "-").replace(/^[_.-]+/, "") || "data";
}
