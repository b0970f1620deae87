/** Reads the copies that takeovers have left on the former primaries, before the janitor removes them. */
import { rmSync } from "node:fs";
import { join } from "node:path";

import { scratchFolder } from "../../../deploy/lab/record.js";
import { runProgram } from "../../../deploy/lab/run-program.js";
import type { Site } from "./site.js";
import { NOTES, NOTES_VOLUMES } from "./stacks.js";
import { outputOf } from "./stored-items.js";

export async function readKeptCopies(site: Site): Promise<void> {
  const { evidence, lab, managers } = site;
  const archive = join(scratchFolder(lab.dir), "copy.tar");
  for (const volume of NOTES_VOLUMES) {
    const { Copies } = await managers.read("GET /skep/v1/volumes/:id", { id: volume });
    for (const { CopyID = "", Hostname, IsSnapshot, Role } of Copies) {
      const wasTakenOver = evidence.takeovers.some(({ from }) => from === Hostname);
      if (Role !== "kept" || IsSnapshot === true || !wasTakenOver) continue;
      if (
        (await outputOf(site, ["volume", "backup", "--copy", CopyID, volume, archive])) ===
        undefined
      )
        throw new Error(`the copy ${CopyID} of the ${NOTES.traffic} cannot be read`);
      const content = await runProgram(["tar", "--extract", "--to-stdout", "--file", archive]);
      rmSync(archive);
      evidence.keptCopies.push({ id: CopyID, volume, items: content.split("\n") });
    }
  }
}
