/**
 * A global service that runs `writer.py` in the application's network. Its record is in the
 * laboratory's folder, so no power cut touches it.
 */
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import type { RunningDatabase } from "../running-database.js";
import { type Acknowledgement, parseRecord } from "./judge.js";
import { inTime } from "./wait-for.js";

export interface Writers extends AsyncDisposable {
  record(): Acknowledgement[];
  /** They send no further row until the result is disposed of. */
  hold(): Disposable;
}

export async function startWriters(labFolder: string, database: RunningDatabase): Promise<Writers> {
  const folder = mkdtempSync(join(labFolder, "record-"));
  chmodSync(folder, 0o777);
  const { Image, Secrets } = (await database.primary()).task.Spec.ContainerSpec!;
  const secret = Secrets!.find(({ File }) => File?.Name === "db_password")!.SecretName;
  const name = `${database.stack}-writers`;
  await database.sql("set role app; create table if not exists trial (name text primary key)");
  await database.skep(
    ...["service", "create", "--detach", `--name=${name}`, "--mode=global"],
    ...[`--network=${database.stack}_default`, "--hostname={{.Node.Hostname}}"],
    ...["--stop-signal=SIGKILL", "--restart-delay=1s"],
    `--secret=source=${secret},target=db_password`,
    `--mount=type=bind,source=${folder},target=/record`,
    ...[Image!, "python3", "-c", readFileSync(new URL("writer.py", import.meta.url), "utf8")],
  );
  return {
    record: () =>
      readdirSync(folder)
        .filter((file) => file.endsWith(".acks"))
        .flatMap((file) => parseRecord(readFileSync(join(folder, file), "utf8"))),
    hold: () => {
      writeFileSync(join(folder, "hold"), "");
      return { [Symbol.dispose]: () => rmSync(join(folder, "hold")) };
    },
    // Without a check of the result, which would hide the failure of a trial.
    [Symbol.asyncDispose]: async () => {
      const removal = database.run(["service", "rm", name]);
      await inTime("the removal of the writers", WAIT_TIMEOUT_MS, removal).catch(console.error);
    },
  };
}
