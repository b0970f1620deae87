import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { encodeHeader, padding } from "../../shared/tar/tar-header.js";
import { temporaryFolder } from "../../test/test-host.js";
import { saveImage } from "./saved-image.js";

/** @param entries a text that begins with `->` is the target of a link @param endBytes of zeros */
async function save(
  entries: Record<string, string>,
  unneeded: readonly string[],
  endBytes = 1_024,
) {
  const [programs, folder] = [await temporaryFolder(), await temporaryFolder()];
  const parts = Object.entries(entries).flatMap(([path, text]) => {
    const [, target] = text.split("->");
    const entry = { path, uid: 0, gid: 0, mode: 0o644, mtime: 0, target: target ?? "" };
    if (target !== undefined) return [encodeHeader({ ...entry, kind: "symbolic-link", size: 0 })];
    return [
      encodeHeader({ ...entry, kind: "file", size: text.length }),
      Buffer.from(text),
      padding(text.length),
    ];
  });
  writeFileSync(join(programs, "archive"), Buffer.concat([...parts, Buffer.alloc(endBytes)]));
  writeFileSync(join(programs, "docker"), `#!/bin/sh\ncat ${programs}/archive\n`, { mode: 0o755 });
  const caller = {
    env: { PATH: `${programs}:${process.env["PATH"] ?? ""}` },
    interrupted: new AbortController().signal,
  };
  const { config, layers } = await saveImage(caller, {
    image: "app",
    folder,
    unneeded: new Set(unneeded),
  });
  const texts = [config, ...layers].map((path) => path && readFileSync(path, "utf8"));
  return { texts, files: readdirSync(folder).length };
}

function manifest(Config: string, ...Layers: string[]): Record<string, string> {
  return { "manifest.json": JSON.stringify([{ Config, Layers }]) };
}

test("layers that the cluster has are not written", async () => {
  const blobs = { "blobs/sha256/a": "base", "blobs/sha256/b": "code", "blobs/sha256/c": "{}" };
  const [base, code, config] = Object.keys(blobs) as [string, string, string];
  expect(await save({ ...blobs, ...manifest(config, base, code) }, ["sha256:a"])).toEqual({
    texts: ["{}", undefined, "code"],
    files: 3,
  });
});

test("before Docker 25, a repeated layer is a link", async () => {
  const entries = { "1/layer.tar": "->../2/layer.tar", "2/layer.tar": "same", "c.json": "{}" };
  const { texts } = await save(
    { ...entries, ...manifest("c.json", "2/layer.tar", "1/layer.tar") },
    [],
  );
  expect(texts).toEqual(["{}", "same", "same"]);
});

test("an archive that is cut off, or lacks a part, is refused", async () => {
  await expect(save({ "c.json": "{}", ...manifest("c.json") }, [], 0)).rejects.toThrow(
    "incomplete",
  );
  await expect(save(manifest("c.json"), [])).rejects.toThrow("lacks a part of the image");
});
