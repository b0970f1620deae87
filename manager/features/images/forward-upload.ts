/** Pushes an upload on to another manager while it still arrives, as any client would push it. */
import { once } from "node:events";
import { open } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { pipeline } from "node:stream/promises";

import { MIB } from "../../../shared/core/bytes.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import { openManagerRequest } from "../../../shared/images/manager-request.js";
import { refusalOf } from "../../../shared/images/registry-errors.js";
import type { BlobWriter } from "./blob-folder.js";
import { PEER_REPOSITORY } from "./core/registry-route.js";

const READ_BYTES = MIB / 2;

/** A slow manager does not delay the upload, because it is sent what the file has. */
export async function forwardUpload(
  target: Parameters<typeof openManagerRequest>[0],
  upload: BlobWriter,
  signal: AbortSignal,
): Promise<void> {
  const send = async (
    method: string,
    path: string,
    body?: AsyncIterable<Buffer>,
  ): Promise<string> => {
    const sent = await openManagerRequest(target, { method, path, signal });
    const answered = once(sent, "response") as Promise<[IncomingMessage]>;
    sent.on("error", () => undefined); // the connection may also fail after the answer
    const [[answer]] = await Promise.all([answered, pipeline(body ?? [], sent)]);
    const refusal = await refusalOf(answer);
    if ((answer.statusCode ?? 500) >= 300) throw new UnavailableError(refusal);
    return answer.headers.location ?? "";
  };
  const location = await send("POST", `/v2/${PEER_REPOSITORY}/blobs/uploads/`);
  try {
    await send("PATCH", location, contentOf(upload));
    await send("PUT", `${location}?digest=${upload.digest ?? ""}`);
  } catch (error) {
    // The other manager keeps an upload that fails between two requests, so it is cancelled here.
    await send("DELETE", location).catch(() => undefined);
    throw error;
  }
}

async function* contentOf(upload: BlobWriter): AsyncIterable<Buffer> {
  await using file = await open(upload.path);
  for (let position = 0; await upload.reaches(position + 1);) {
    const buffer = Buffer.allocUnsafe(Math.min(READ_BYTES, upload.size - position));
    const { bytesRead } = await file.read({ buffer, position });
    if (bytesRead === 0) throw new UnavailableError("the file of the upload was truncated");
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
  if (upload.digest === undefined) throw new UnavailableError("the upload was given up");
}
