/**
 * The identity of a manager before its log is open: its Raft member id, and the addresses of the
 * others when it joined. Written before the member votes or acknowledges anything.
 */
import { join } from "node:path";

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";

import { readFileIfExists, replaceFile } from "../../../shared/durable-file.js";
import {
  FailedPreconditionError,
  UnimplementedError,
} from "../../../shared/errors/cluster-error.js";
import { laterFormatError } from "../../raft/files/log-errors.js";

/** Increased with every change that this release could not read. Release 0.1.0 wrote none. */
const FORMAT = 1;

const MemberFile = Type.Object({
  memberId: Type.String(),
  others: Type.Array(Type.Object({ memberId: Type.String(), address: Type.String() })),
});
export type MemberFile = Static<typeof MemberFile>;

const AnyFormat = Type.Object({ format: Type.Optional(Type.Integer()) });

const FILE = "member.json";

/**
 * Undefined if this host has never been a manager.
 * @throws FailedPreconditionError it is damaged; UnimplementedError a later release wrote it.
 */
export async function readMemberFile(folder: string): Promise<MemberFile | undefined> {
  const path = join(folder, FILE);
  const text = await readFileIfExists(path);
  if (text === undefined) return undefined;
  try {
    const content: unknown = JSON.parse(text);
    const { format = 1 } = Value.Decode(AnyFormat, content);
    if (format > FORMAT) throw laterFormatError(path, { format, newest: FORMAT });
    return Value.Decode(MemberFile, content);
  } catch (cause) {
    if (cause instanceof UnimplementedError) throw cause;
    throw new FailedPreconditionError(
      `${path} is damaged; restore it from a backup, or remove ${folder}: the other managers then send the state again`,
      { cause },
    );
  }
}

export async function writeMemberFile(folder: string, file: MemberFile): Promise<void> {
  await replaceFile(join(folder, FILE), JSON.stringify({ format: FORMAT, ...file }), "durable");
}
