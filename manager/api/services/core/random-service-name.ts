/** Generates names for services that are created without one. */
import type { Random } from "../../../../shared/ports/random.js";

const QUALITIES = [
  "amber", "brave", "bright", "busy", "calm", "clever", "dusty", "eager", "early", "gentle", "golden",
  "honest", "humming", "keen", "lively", "mellow", "nimble", "patient", "quick", "quiet", "ready",
  "steady", "sunny", "swift", "tidy", "warm", "wild", "wise",
] as const; // oxfmt-ignore
const PLACES = [
  "acacia", "apple", "aster", "borage", "briar", "clover", "comb", "daisy", "fennel", "garden", "hazel",
  "heather", "hive", "lavender", "linden", "maple", "meadow", "mint", "orchard", "poppy", "rosemary",
  "sage", "thistle", "thyme", "tulip", "violet", "willow", "yarrow",
] as const; // oxfmt-ignore
/** Large enough to make conflicts rare; a conflicting name is rejected like any other. */
const NUMBERS = 10_000;

export function randomServiceName(random: Random): string {
  return `${pick(QUALITIES, random)}_${pick(PLACES, random)}${random.below(NUMBERS)}`;
}

function pick(words: readonly string[], random: Random): string {
  return words[random.below(words.length)] ?? "";
}
