/** The properties of `npm run fuzz`, with few inputs that are always the same. */
import * as fc from "fast-check";
import { describe, test } from "vitest";

import { PARSERS } from "./parsers.js";
import { PROPERTIES } from "./properties.js";

const SEED = 16;

describe.each(PROPERTIES)("$name", ({ of, quickRuns: numRuns }) => {
  test.each(PARSERS)("$name", async (parser) => {
    await fc.assert<unknown>(of(parser), { seed: SEED, numRuns });
  });
});
