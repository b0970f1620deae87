/**
 * Puts chunks of the bundle into one compressed file per folder, which `load-program.cjs` reads. The
 * package's gzip sees only 32 kB at a time, so it misses most of what they have in common.
 */
import { rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { brotliCompressSync } from "node:zlib";

/** No text in UTF-8 has this byte. */
const SEPARATOR = Buffer.of(0xff);

/**
 * @param {string} bundle the folder of the programs
 * @param {readonly { fileName: string, code: string }[]} chunks files in it
 */
export function packChunks(bundle, chunks) {
  for (const folder of new Set(chunks.map(({ fileName }) => dirname(fileName)))) {
    const parts = chunks
      .filter(({ fileName }) => dirname(fileName) === folder)
      .flatMap(({ code, fileName }) => [basename(fileName), code])
      .flatMap((text) => [Buffer.from(text), SEPARATOR]);
    const pack = brotliCompressSync(Buffer.concat([SEPARATOR, ...parts]));
    writeFileSync(join(bundle, folder, "pack.br"), pack);
  }
  for (const { fileName } of chunks) rmSync(join(bundle, fileName));
}
