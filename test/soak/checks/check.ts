/** A promise of Skep, and how the soak sees from outside that it was broken. */
import type { Site } from "../site/site.js";

export interface Check {
  /** The promise, as a sentence. */
  readonly name: string;
  /** @returns one sentence for each breach */
  run(site: Site): Promise<readonly string[]> | readonly string[];
}
