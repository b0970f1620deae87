/** Runs before each test file, so that a failed `skep deploy` guards no rollback of another file or of the developer. */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll } from "vitest";

const folder = join(tmpdir(), `skep-state-${randomUUID()}`);
process.env["XDG_STATE_HOME"] = folder;

afterAll(() => rmSync(folder, { recursive: true, force: true }));
