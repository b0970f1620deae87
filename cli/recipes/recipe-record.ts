/**
 * The record in a project's copy of a recipe: the version that the copy was made from, with its files.
 * They are the base of the next merge, so a package needs no history of the recipe.
 */
import { gunzipSync, gzipSync } from "node:zlib";

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import SemVer from "semver/classes/semver.js";
import { parse } from "yaml";

import { MIB } from "../../shared/core/bytes.js";
import { BadValueError } from "../errors.js";

export const RECORD_NAME = "skep-recipe.yaml";

/** This is a thousand times the size of a recipe. */
const UNPACKED_BYTES_MAX = 64 * MIB;

/** A path within the copy and relative to it, with `/` between its parts. */
const Path = Type.String({ pattern: "^(?!/|(.*[/\\\\])?\\.\\.([/\\\\]|$)).+$" });

const Move = Type.Object({ from: Path, to: Path });

/** A text is absent if the file does not exist. */
const Edit = Type.Object({
  path: Path,
  before: Type.Optional(Type.String()),
  after: Type.Optional(Type.String()),
});

/** The edits name the files by their paths after the moves. */
const Steps = Type.Object({ moves: Type.Array(Move), edits: Type.Array(Edit) });

const Header = Type.Object({
  /** The release of Skep. */
  skep: Type.String(),
  /** The ids of the recipe's changes that the copy has. */
  changes: Type.Array(Type.String()),
  content: Type.String(),
});

const Content = Type.Object({
  files: Type.Record(Path, Type.String(), { additionalProperties: false }),
  /** The files in which the last update has left markers. */
  conflicts: Type.Optional(Type.Array(Path)),
  /** All steps of an update, which are stored from its first write until its last. */
  unfinished: Type.Optional(Steps),
});

export type FileMove = Static<typeof Move>;
export type FileEdit = Static<typeof Edit>;
export type UpdateSteps = Static<typeof Steps>;
export type RecipeRecord = Omit<Static<typeof Header>, "content"> & Static<typeof Content>;
/** The texts of a recipe's files, by their paths. */
export type RecipeFiles = Readonly<RecipeRecord["files"]>;

/** The content is packed, because a search and replace in the project must not change the base too. */
export function formatRecord({ changes, skep, ...content }: RecipeRecord): string {
  const packed = gzipSync(JSON.stringify(content)).toString("base64");
  return [
    "# The recipe as Skep wrote it, by which an update tells your changes from Skep's.",
    "# Commit this file, and do not edit it.",
    `skep: ${skep}`,
    ...(changes.length === 0 ? ["changes: []"] : ["changes:", ...changes.map((id) => `  - ${id}`)]),
    "content: |",
    ...(packed.match(/.{1,96}/g) ?? []).map((line) => `  ${line}`),
    "",
  ].join("\n");
}

/** @throws BadValueError */
export function parseRecord(text: string, path: string): RecipeRecord {
  try {
    const header: unknown = parse(text, { logLevel: "error", prettyErrors: false });
    Value.Assert(Header, header);
    const { version } = new SemVer(header.skep);
    const packed = Buffer.from(header.content, "base64");
    const json = gunzipSync(packed, { maxOutputLength: UNPACKED_BYTES_MAX }).toString();
    const content: unknown = JSON.parse(json);
    Value.Assert(Content, content);
    return { ...content, skep: version, changes: header.changes };
  } catch (cause) {
    throw new BadValueError(
      `${path} is damaged: restore it from your version control, or remove it, which may give the next update more conflicts`,
      { cause },
    );
  }
}

export function hasSameFiles(record: RecipeRecord, other: RecipeRecord): boolean {
  return Value.Equal(record.files, other.files);
}
