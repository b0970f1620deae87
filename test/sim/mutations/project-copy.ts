/** A copy of the project and its compiled files, in which one mutant at a time is applied. */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

import { applyMutant, type Mutant } from "./mutant.js";

const NOT_COPIED = /^(node_modules|\.git)$|\.js\.map$/;

export class ProjectCopy implements Disposable {
  readonly root = mkdtempSync(join(tmpdir(), "skep-mutant-"));

  constructor(original: string) {
    const filter = (path: string): boolean => !NOT_COPIED.test(basename(path));
    cpSync(original, this.root, { recursive: true, filter });
    symlinkSync(join(original, "node_modules"), join(this.root, "node_modules"));
  }

  /** Changes the source, which tests read, and the compiled file, which simulations read. */
  apply(mutant: Mutant): Disposable {
    const sourcePath = join(this.root, mutant.file);
    const compiledPath = join(this.root, "dist", mutant.file.replace(/\.ts$/, ".js"));
    const read = (path: string): string => readFileSync(path, "utf8");
    const write = ({ source, compiled }: typeof original): void => {
      writeFileSync(sourcePath, source);
      writeFileSync(compiledPath, compiled);
    };
    const original = { source: read(sourcePath), compiled: read(compiledPath) };
    write(applyMutant(mutant, original.source));
    return { [Symbol.dispose]: () => write(original) };
  }

  [Symbol.dispose](): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
