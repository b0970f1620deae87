/** A temporary folder with the files of a Compose project. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

export class ProjectFolder implements Disposable {
  readonly #parent = mkdtempSync(join(tmpdir(), "skep-project-"));
  /** Its project is called `myshop`. */
  readonly path = join(this.#parent, "My Shop");
  readonly composeFile = join(this.path, "compose.yaml");
  /** What has been written, by absolute path, as `runSkep` takes it. */
  readonly files: Record<string, string> = {};

  constructor(files: Readonly<Record<string, string>>) {
    for (const [name, text] of Object.entries(files)) this.write(name, text);
  }

  write(name: string, text: string, mode = 0o644): void {
    const path = join(this.path, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    chmodSync(path, mode);
    this.files[path] = text;
  }

  [Symbol.dispose](): void {
    rmSync(this.#parent, { recursive: true, force: true });
  }
}
