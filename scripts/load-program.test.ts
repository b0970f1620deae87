import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterAll, expect, test } from "vitest";

import { packChunks } from "./pack-chunks.mjs";

const LOADER = fileURLToPath(new URL("load-program.cjs", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "skep-program-"));
const program = join(folder, "main.code.js");
writeFileSync(
  program,
  `const { greet } = require("./part.js");
console.log(greet(require("node:path").basename(__filename)));`,
);
writeFileSync(join(folder, "part.js"), "exports.greet = (name) => `hello from ${name}`;");

afterAll(() => rmSync(folder, { recursive: true }));

function run(flags: readonly string[], after = ""): string {
  const script = `const loader = require(${JSON.stringify(LOADER)});
loader.loadProgram(${JSON.stringify(program)});${after}`;
  return execFileSync(process.execPath, [...flags, "--eval", script], { encoding: "utf8" });
}

test("a program does the same without bytecode, with it, and with that of another runtime", () => {
  const expected = "hello from main.code.js\n";
  expect(run([])).toBe(expected);
  expect(run([], "loader.storeBytecode();")).toBe(expected);
  const stored = readdirSync(folder).filter((name) => name.endsWith(".bytecode"));
  expect(stored.sort()).toEqual(["main.code.js.bytecode", "part.js.bytecode"]);
  expect(run([])).toBe(expected);
  expect(run(["--no-opt"])).toBe(expected); // V8 rejects the bytecode of other settings
  for (const name of stored) writeFileSync(join(folder, name), "damaged");
  expect(run([])).toBe(expected);
});

test("a program whose files were replaced while it runs asks for a restart, each time", () => {
  const late = join(folder, "late.code.js");
  writeFileSync(join(folder, "kept.js"), `require("./gone.js");`);
  writeFileSync(
    late,
    `for (const time of [1, 2]) {
  try { require("./kept.js"); } catch (error) { console.log(error.message); }
}`,
  );
  const lines = run([], `loader.loadProgram(${JSON.stringify(late)});`).split("\n");
  const message = `${join(folder, "gone.js")} is missing: after an upgrade, restart the program`;
  expect(lines.slice(1)).toEqual([message, message, ""]);
});

test("a program finds its chunks in the pack, and misses those that are not there", () => {
  mkdirSync(join(folder, "chunks"));
  const chunks = Object.entries({ "ab.js": "1", "b.js": "`ÿ\0…`", "c.js": "3" }).map(
    ([name, value]) => ({ fileName: `chunks/${name}`, code: `exports.value = ${value};` }),
  );
  for (const { code, fileName } of chunks) writeFileSync(join(folder, fileName), code);
  packChunks(folder, chunks);
  expect(readdirSync(join(folder, "chunks"))).toEqual(["pack.br"]);
  const packed = join(folder, "packed.code.js");
  writeFileSync(
    packed,
    `for (const name of ["c", "b", "ab", "a"]) {
  try { console.log(require("./chunks/" + name + ".js").value); } catch (error) { console.log(error.message); }
}`,
  );
  const lines = run([], `loader.loadProgram(${JSON.stringify(packed)});`).split("\n");
  expect(lines.slice(1)).toEqual([
    "3",
    "ÿ\0…",
    "1",
    expect.stringContaining("a.js is missing"),
    "",
  ]);
});
