import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { temporaryFolder } from "../../test/test-host.js";
import { createPipes } from "./script-pipes.js";

test("a disk that refuses the pipes gives an error that another host may show", async () => {
  const parent = join(await temporaryFolder(), "pipes");
  await writeFile(parent, "");
  await expect(createPipes(parent)).rejects.toMatchObject({
    code: "failed-precondition",
    message: expect.stringMatching(/^cannot create the pipes of a transfer: EEXIST/),
  });
});
