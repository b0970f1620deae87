/**
 * Generates the types of the messages and services in `proto/`, which the sources import as `#proto`.
 * `proto-loader-gen-types` writes a file for each, and an index lists them by their full names.
 * The argument is the absolute path of a new folder for them.
 */
import { execFileSync } from "node:child_process";
import { readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import protobuf from "protobufjs";

import { readProtoFiles } from "../shared/rpc/proto-files.mjs";
import { ROOT } from "./bootstrap.mjs";

const GENERATOR = join(ROOT, "node_modules/@grpc/proto-loader/build/bin/proto-loader-gen-types.js");
/** As `shared/rpc/protos.ts` decodes. */
const OPTIONS = ["--longs=Number", "--defaults", "--arrays", "--objects"];

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error("name the folder for the types");
const cwd = join(ROOT, "proto");
const output = ["--importFileExtension=.js", `--outDir=${folder}`];
execFileSync(process.execPath, [GENERATOR, ...OPTIONS, ...output, ...readdirSync(cwd)], { cwd });
// As declarations, they are not compiled into `dist/`.
for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
  const path = join(folder, name);
  if (name.endsWith(".ts")) renameSync(path, path.replace(/\.ts$/, ".d.ts"));
}

const all = definitionsIn(protobuf.Root.fromJSON(readProtoFiles()).resolveAll());
const messages = all.filter((one) => one instanceof protobuf.Type).map(messageEntry);
const methods = all.flatMap((one) => (one instanceof protobuf.Service ? one.methodsArray : []));
writeFileSync(
  join(folder, "index.d.ts"),
  `export interface Messages {\n${messages.join("")}}\n` +
    `export interface Methods {\n${methods.map(methodEntry).join("")}}\n`,
);

/**
 * Without those that are nested in a message.
 * @param {protobuf.NamespaceBase} namespace
 * @returns {protobuf.ReflectionObject[]}
 */
function definitionsIn(namespace) {
  return namespace.nestedArray.flatMap((one) =>
    one.constructor === protobuf.Namespace ? definitionsIn(one) : [one],
  );
}

/** @param {protobuf.Type} type */
function messageEntry({ fullName, name }) {
  const type = `import(".${fullName.replaceAll(".", "/")}.js").${name}`;
  return `  "${fullName.slice(1)}": { input: ${type}; output: ${type}__Output };\n`;
}

/** @param {protobuf.Method} method */
function methodEntry({ name, parent, requestStream, resolvedRequestType, resolvedResponseType }) {
  const entry = {
    kind: requestStream === true ? "stream" : "unary",
    request: resolvedRequestType?.fullName.slice(1),
    response: resolvedResponseType?.fullName.slice(1),
  };
  return `  "/${parent?.fullName.slice(1) ?? ""}/${name}": ${JSON.stringify(entry)};\n`;
}
