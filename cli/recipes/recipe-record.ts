/** The record in a project's copy of the recipe: the version that the copy was made from, with its files. */
import { gunzipSync } from "node:zlib";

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
  /** It is present if an update was interrupted. */
  unfinished: Type.Optional(Type.Unknown()),
});

export type RecipeRecord = Omit<Static<typeof Header>, "content"> & Static<typeof Content>;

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
      `${path} is damaged: restore it from your version control, because a conversion needs it`,
      { cause },
    );
  }
}
