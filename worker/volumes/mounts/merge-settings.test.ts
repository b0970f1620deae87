// The script runs here on directories of this machine, as it does in a helper on a volume.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, existsSync, readFileSync, rmSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { settingLines, SETTINGS_LIST } from "../../../shared/model/volumes/directory-volumes.js";
import { ProjectFolder } from "../../../test/project-folder.js";
import { describeIf } from "../../../test/setup/requirements.js";
import { mergeArguments, type VolumeShape } from "./core/merge-arguments.js";

const SCRIPT = join(import.meta.dirname, "merge-settings.sh");

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function volumeWith(files: Record<string, string>, shape: VolumeShape = "directory") {
  const volume = new ProjectFolder({ other: "of a task", ...files });
  const shipped = new ProjectFolder({});
  onTestFinished(() => [volume, shipped].forEach((folder) => folder[Symbol.dispose]()));
  const pathOf = (path: string) => join(volume.path, path);
  return {
    pathOf,
    write: (path: string, text: string) => volume.write(path, text),
    read: (path: string) =>
      existsSync(pathOf(path)) ? readFileSync(pathOf(path), "utf8") : undefined,
    /** @returns the script's output */
    ship(settings: Record<string, string>, mode = 0o444) {
      const listed = Object.entries(settings).map(([path, text], index) => {
        rmSync(join(shipped.path, String(index)), { force: true });
        shipped.write(String(index), text, mode);
        const sha256 = digestOf(text);
        return { path, source: String(index), sha256, isKept: path.startsWith("untracked") };
      });
      const paths = { volume: volume.path, shipped: shipped.path };
      const args = [SCRIPT, ...mergeArguments(shape, listed, paths)];
      return execFileSync("sh", args, { encoding: "utf8", stdio: "pipe" });
    },
  };
}

describeIf(
  "settings in a volume",
  process.platform === "linux" ? undefined : "hosts run Linux",
  () => {
    test("arrive, change and go, and the files of tasks stay", () => {
      const volume = volumeWith({ "a.conf": "1" });
      chmodSync(volume.pathOf("a.conf"), 0o660);
      volume.ship({ "a.conf": "1", "-n/in ner/*.sh": "x" }, 0o555);
      expect(statSync(volume.pathOf("-n/in ner/*.sh")).mode & 0o777).toBe(0o755);
      expect(volume.ship({ "a.conf": "2" })).toBe("");
      expect(["a.conf", "-n/in ner/*.sh", "other"].map(volume.read)).toEqual([
        "2",
        undefined,
        "of a task",
      ]);
      expect(statSync(volume.pathOf("a.conf")).mode & 0o777).toBe(0o660);
    });

    test("are neither overwritten nor removed once a task has changed them", () => {
      const volume = volumeWith({ found: "of a task" });
      expect(volume.ship({ a: "1", b: "1", found: "1" })).toBe("kept found\n");
      volume.write("a", "of a task");
      volume.write("b", "of a task");
      expect(volume.ship({ a: "2" })).toBe("kept a\n");
      expect(["a", "b", "found"].map(volume.read)).toEqual(Array(3).fill("of a task"));
      rmSync(volume.pathOf("a"));
      expect(volume.ship({ a: "2" })).toBe("");
      expect(volume.read("a")).toBe("2");
    });

    test("stay away after a task has deleted them, until they are edited", () => {
      const volume = volumeWith({});
      volume.ship({ a: "1", b: "1" });
      rmSync(volume.pathOf("a"));
      volume.ship({ a: "1", b: "2" });
      expect(volume.read("a")).toBeUndefined();
      volume.ship({ a: "2", b: "2" });
      expect(volume.read("a")).toBe("2");
    });

    test("stay for good if the project loses its whole directory", () => {
      const volume = volumeWith({});
      volume.ship({ a: "1" });
      volume.ship({});
      volume.ship({ b: "1" });
      expect(["a", "b"].map(volume.read)).toEqual(["1", "1"]);
    });

    test("that Git does not track outlast a checkout without them, and still get their edits", () => {
      const volume = volumeWith({});
      volume.ship({ a: "1", untracked: "1" });
      volume.ship({ a: "1" });
      expect(volume.read("untracked")).toBe("1");
      expect(volume.ship({ a: "1", untracked: "2" })).toBe("");
      expect(volume.read("untracked")).toBe("2");
    });

    test.each([{}, { a: "1" }])(
      "that the volume had before a release adopted them outlast its rollback (after %o)",
      (first) => {
        const volume = volumeWith({});
        volume.ship(first);
        volume.write("flows", "of a task");
        volume.ship({ a: "1", flows: "of a task" });
        volume.ship({ a: "1" });
        expect(volume.read("flows")).toBe("of a task");
        volume.ship({ a: "1", flows: "edited" });
        volume.ship({ a: "1" });
        expect(volume.read("flows")).toBe("edited");
      },
    );

    test("that a volume was seeded with get their edits, and go", () => {
      const listed = ["a", "b"].map((path) => ({ path, sha256: digestOf("1"), isKept: false }));
      const volume = volumeWith({ a: "1", b: "1", [SETTINGS_LIST]: `${settingLines(listed)}\n` });
      expect(volume.ship({ a: "2" })).toBe("");
      expect(["a", "b"].map(volume.read)).toEqual(["2", undefined]);
    });

    test("can become a directory, and do not fail on a task's file in that place", () => {
      const volume = volumeWith({});
      volume.ship({ a: "1" });
      expect(volume.ship({ "a/b": "1", "other/c": "1" })).toBe("kept other/c\n");
      expect(["a/b", "other"].map(volume.read)).toEqual(["1", "of a task"]);
    });

    test("a single file keeps its inode, and must not be a link", () => {
      const volume = volumeWith({}, "file");
      volume.ship({ file: "1" });
      const { ino } = statSync(volume.pathOf("file"));
      volume.ship({ file: "2" });
      expect([volume.read("file"), statSync(volume.pathOf("file")).ino]).toEqual(["2", ino]);
      rmSync(volume.pathOf("file"));
      symlinkSync("other", volume.pathOf("file"));
      expect(() => volume.ship({ file: "3" })).toThrow("its file is no regular file");
      expect(volume.read("other")).toBe("of a task");
    });
  },
);
