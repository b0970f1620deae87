/**
 * Loads a bundled program with the bytecode that the build has stored beside its code, so that a start
 * compiles nothing. Another version of Node compiles the code as usual.
 *
 * `scripts/bundle.mjs` copies this file to `dist/bundle/`.
 */
const { existsSync, readFileSync, writeFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const path = require("node:path");
const { Script } = require("node:vm");

/**
 * @typedef {(id: string) => unknown} Require
 * @typedef {{ exports: object }} Module
 * @typedef {(exports: object, require: Require, module: Module, file: string, folder: string) => void} ModuleCode
 */

/**
 * Every bundled file requires Node's own modules and other bundled files only.
 * @type {Require}
 */
const requireBuiltin = createRequire(__filename);
const PARAMETERS = "exports, require, module, __filename, __dirname";

/** @type {Map<string, Module>} by path */
const loaded = new Map();
/** @type {Map<string, Script>} by path */
const scripts = new Map();
/** @type {Map<string, WeakRef<Buffer>>} by path; weak, so that a daemon does not keep them in memory */
const packs = new Map();

/** @param {string} file the program's code */
exports.loadProgram = (file) => void load(file);

/** Stores the bytecode of all functions that ran in this process. */
exports.storeBytecode = () => {
  for (const [file, script] of scripts) writeFileSync(bytecodeOf(file), script.createCachedData());
};

/**
 * @param {string} file
 * @returns {object} its exports
 */
function load(file) {
  const known = loaded.get(file);
  if (known !== undefined) return known.exports;
  const module = { exports: {} };
  loaded.set(file, module); // first: files may require each other
  try {
    evaluate(file, module);
  } catch (error) {
    loaded.delete(file);
    throw error;
  }
  return module.exports;
}

/**
 * @param {string} file
 * @param {Module} module receives its exports
 */
function evaluate(file, module) {
  const script = new Script(`(function (${PARAMETERS}) {${codeOf(file)}\n})`, {
    filename: file,
    cachedData: storedBytecode(file),
  });
  scripts.set(file, script);
  const folder = path.dirname(file);
  /** @type {Require} */
  const require = (id) =>
    id.startsWith(".") ? load(path.resolve(folder, id)) : requireBuiltin(id);
  const run = /** @type {ModuleCode} */ (script.runInThisContext());
  run(module.exports, require, module, file, folder);
}

/** @param {string} file */
function storedBytecode(file) {
  try {
    return readFileSync(bytecodeOf(file));
  } catch {
    return undefined; // the npm package has none
  }
}

/** @param {string} file */
function bytecodeOf(file) {
  return `${file}.bytecode`;
}

/**
 * The largest files are compressed, which makes the package smaller than its archive's gzip does.
 * @param {string} file
 */
function codeOf(file) {
  if (existsSync(file)) return readFileSync(file, "utf8");
  const code = existsSync(`${file}.br`) ? decompressed(`${file}.br`) : packedCode(file);
  if (code === undefined)
    throw new Error(`${file} is missing: after an upgrade, restart the program`);
  return code.toString();
}

/**
 * A pack has names and code in turn, with the byte 255 around each (`pack-chunks.mjs`).
 * @param {string} file
 */
function packedCode(file) {
  const packFile = path.join(path.dirname(file), "pack.br");
  const pack =
    packs.get(packFile)?.deref() ?? (existsSync(packFile) ? decompressed(packFile) : undefined);
  if (pack === undefined) return undefined;
  packs.set(packFile, new WeakRef(pack));
  const name = Buffer.from(`\xff${path.basename(file)}\xff`, "latin1");
  const at = pack.indexOf(name);
  return at < 0 ? undefined : pack.subarray(at + name.length, pack.indexOf(0xff, at + name.length));
}

/** @param {string} file */
function decompressed(file) {
  return require("node:zlib").brotliDecompressSync(readFileSync(file));
}
