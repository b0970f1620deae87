/** Small images for the tests of the cluster's registry, and their push without an engine. */
import { randomBytes } from "node:crypto";
import { request } from "node:http";
import { buffer } from "node:stream/consumers";

import { digestOf } from "../../shared/images/digest.js";

export interface SampleImage {
  readonly digest: string;
  readonly manifest: Buffer;
  /** The configuration, then the layer. */
  readonly blobs: readonly [Buffer, Buffer];
}

/** No engine can run it: its layer is random bytes. */
export function sampleImage(layerBytes = 1_000): SampleImage {
  const settings = { os: "linux", architecture: process.arch === "x64" ? "amd64" : process.arch };
  const blobs = [Buffer.from(JSON.stringify(settings)), randomBytes(layerBytes)] as const;
  const [config, layer] = blobs.map((blob) => ({ digest: digestOf(blob), size: blob.length }));
  const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, config, layers: [layer] }));
  return { digest: digestOf(manifest), manifest, blobs };
}

export interface RegistryAnswer {
  readonly status: number;
  readonly body: Buffer;
}

/** @param line the method and the path */
export function askRegistry(
  socketPath: string,
  line: string,
  body?: Buffer,
): Promise<RegistryAnswer> {
  const [method, path] = line.split(" ");
  return new Promise((resolve, reject) => {
    const sent = request({ socketPath, method, path, agent: false }, (answer) => {
      buffer(answer).then(
        (bytes) => resolve({ status: answer.statusCode ?? 0, body: bytes }),
        reject,
      );
    });
    sent.on("error", reject).end(body);
  });
}

/** @param name `repository:tag` @throws Error with the first refusal */
export async function pushSample(
  socketPath: string,
  name: string,
  image: SampleImage,
): Promise<void> {
  const [repository, tag] = name.split(":");
  const requests = [
    ...image.blobs.map(
      (blob) => [`POST /v2/${repository}/blobs/uploads/?digest=${digestOf(blob)}`, blob] as const,
    ),
    [`PUT /v2/${repository}/manifests/${tag}`, image.manifest] as const,
  ];
  for (const [line, content] of requests) {
    const { body, status } = await askRegistry(socketPath, line, content);
    if (status !== 201) throw new Error(`${status}: ${String(body)}`);
  }
}
