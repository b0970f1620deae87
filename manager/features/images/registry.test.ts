/** The registry of one manager over HTTP, as a client and as a worker see it. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { beforeEach, describe, expect, test } from "vitest";

import { digestOf } from "../../../shared/images/digest.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { sampleImage } from "../../../test/samples/images.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { temporaryFolder } from "../../../test/test-host.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { OCI_INDEX } from "./core/manifest.js";
import { ImageStore, type ImageStoreOptions } from "./image-store.js";

const ATTESTATION = "application/vnd.docker.attestation.manifest.v1+json";
const SBOM = "application/spdx+json";
const NOTHING = digestOf(Buffer.from("nothing"));
const AS_WORKER = { headers: { "x-node": "worker" } };

const { blobs, digest: imageDigest, manifest } = sampleImage();
const [config, layer] = blobs;
const attestation = referrer({ artifactType: ATTESTATION });
const sbom = referrer({ artifactType: SBOM, annotations: { by: "me" } });
/** As `docker build` makes it with the containerd image store. The worker has a task of it. */
const index = indexOf(manifest, attestation);
let address: string;

beforeEach(async () => {
  const [clock, dataDir] = [new ManualClock(), await temporaryFolder()];
  const { store } = createMemoryStore({ clock });
  const template = { ContainerSpec: { Image: `skep.internal/app:1@${digestOf(index)}` } };
  Object.assign(store.committed, { tasksOfNode: () => [{}], revisions: () => [{ template }] });
  const images = new ImageStore({
    ...{ clock, dataDir, store, logger: testLogger, nodeId: "manager" },
    keptImagesDir: join(dataDir, "kept"),
    managers: () => [],
    catchUp: () => Promise.resolve(),
    leader: { call: (call: { handleLocally: () => unknown }) => call.handleLocally() },
  } as unknown as ImageStoreOptions);
  const client = { user: "me", role: "operator", address: "", agent: "" };
  const server = createServer((request, response) => {
    const node = request.headers["x-node"] as NodeId | undefined;
    if (node !== undefined) images.nodes.handle(request, response, node);
    else images.registry.handle(request, response, { authorize: () => ({ client }) });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v2/app/`;
  for (const body of blobs)
    await ask(`blobs/uploads/?digest=${digestOf(body)}`, { method: "POST", body });
  await put(manifest);
  await put(attestation);
  await put(index, "1");
  return async () => {
    server.close().closeAllConnections();
    await images.close();
  };
});

describe("referrers", () => {
  test("a worker gets an empty list for an attestation, about which Docker 29 asks", async () => {
    expect(await referrers(digestOf(attestation), AS_WORKER)).toEqual([]);
  });

  test("are found in the image's index and on their own, and can be filtered", async () => {
    expect((await put(sbom)).headers.get("oci-subject")).toBe(imageDigest);
    expect(await referrers(imageDigest)).toEqual([attestation, sbom].map(digestOf).sort());
    expect(await referrers(NOTHING)).toEqual([]);
    const filtered = await ask(`referrers/${imageDigest}?artifactType=${SBOM}`);
    expect(filtered.headers.get("oci-filters-applied")).toBe("artifactType");
    expect(await filtered.json()).toMatchObject({
      manifests: [{ ...descriptorOf(sbom), artifactType: SBOM, annotations: { by: "me" } }],
    });
  });

  test("may precede their subject, and have the type of their configuration", async () => {
    const early = referrer({ subject: { digest: NOTHING, size: 7 } });
    await put(early);
    expect(await referrers(`${NOTHING}?artifactType=text/plain`)).toEqual([digestOf(early)]);
  });

  test("include those of the fallback tag, each once", async () => {
    const unnamed = referrer({ artifactType: ATTESTATION, annotations: { second: "yes" } });
    for (const one of [sbom, unnamed]) await put(one);
    await put(indexOf(sbom, unnamed), imageDigest.replace(":", "-"));
    expect(await referrers(imageDigest)).toEqual([attestation, sbom, unnamed].map(digestOf).sort());
  });
});

test("a worker discovers nothing beyond the images of its tasks", async () => {
  await put(sbom);
  expect(await referrers(imageDigest, AS_WORKER)).toEqual([digestOf(attestation)]);
  const others = ["manifests", "referrers"].map((kind) => `${kind}/${digestOf(sbom)}`);
  for (const path of ["tags/list", "manifests/1", ...others])
    expect([(await ask(path)).status, (await ask(path, AS_WORKER)).status]).toEqual([200, 403]);
});

test("tags are listed in order, page by page", async () => {
  for (const tag of ["b", "a", "10"]) await put(index, tag);
  const page = async (path: string): Promise<unknown[]> => {
    const answer = await ask(path);
    return [((await answer.json()) as { tags: string[] }).tags, answer.headers.get("link")];
  };
  const next = "/v2/app/tags/list?n=2&last=10";
  expect(await page("tags/list")).toEqual([["1", "10", "a", "b"], null]);
  expect(await page("tags/list?n=2")).toEqual([["1", "10"], `<${next}>; rel="next"`]);
  expect(await page(next)).toEqual([["a", "b"], null]);
  expect(await page("tags/list?n=0")).toEqual([[], null]);
  expect(await page("tags/list?last=aa")).toEqual([["b"], null]);
});

test("a blob is given in ranges", async () => {
  const read = (range: string) => ask(`blobs/${digestOf(layer)}`, { headers: { range } });
  for (const [range, start, end] of [
    ["0-", 0, 999],
    ["0-9", 0, 9],
    ["500-", 500, 999],
    ["990-5000", 990, 999],
    ["-10", 990, 999],
  ] as const) {
    const answer = await read(`bytes=${range}`);
    expect(answer.status).toBe(206);
    expect(answer.headers.get("content-range")).toBe(`bytes ${start}-${end}/1000`);
    expect(Buffer.from(await answer.arrayBuffer())).toEqual(layer.subarray(start, end + 1));
  }
  for (const range of ["bytes=9-1", "bytes=0-1,5-6"]) expect((await read(range)).status).toBe(200);
  const { headers, status } = await read("bytes=1000-");
  expect([status, headers.get("content-range")]).toEqual([416, "bytes */1000"]);
});

test("HEAD gives the size and the digest", async () => {
  for (const [path, content] of [
    ["manifests/1", index],
    [`blobs/${encodeURIComponent(digestOf(layer))}`, layer],
  ] as const)
    expect(Object.fromEntries((await ask(path, { method: "HEAD" })).headers)).toMatchObject({
      "content-length": String(content.length),
      "docker-content-digest": digestOf(content),
    });
});

test("a refusal has the status and the code of the specification", async () => {
  for (const [method, path, status, code] of [
    ["GET", `blobs/${NOTHING}`, 404, "BLOB_UNKNOWN"],
    ["GET", `manifests/${NOTHING}`, 404, "MANIFEST_UNKNOWN"],
    ["GET", `manifests/${digestOf(layer)}`, 404, "MANIFEST_UNKNOWN"],
    ["GET", `manifests/${imageDigest.replace(":", "-")}`, 404, "MANIFEST_UNKNOWN"],
    ["GET", "manifests/.no-tag", 404, "MANIFEST_UNKNOWN"],
    ["GET", "manifests/sha256:short", 400, "DIGEST_INVALID"],
    ["GET", "referrers/1", 400, "DIGEST_INVALID"],
    ["GET", "/v2/ap/tags/list", 404, "NAME_UNKNOWN"],
    ["GET", "/v2/App/tags/list", 400, "NAME_INVALID"],
    ["GET", "tags/list?n=-1", 400, "PAGINATION_NUMBER_INVALID"],
    ["GET", "/v2/_catalog", 404, "UNSUPPORTED"],
    ["DELETE", "manifests/1", 405, "UNSUPPORTED"],
  ] as const) {
    const answer = await ask(path, { method });
    expect([answer.status, await answer.json()], path).toMatchObject([
      status,
      { errors: [{ code }] },
    ]);
  }
});

function ask(path: string, options?: RequestInit): Promise<Response> {
  return fetch(new URL(path, address), options);
}

async function put(body: Buffer, reference = digestOf(body)): Promise<Response> {
  const answer = await ask(`manifests/${reference}`, { method: "PUT", body });
  expect(answer.status, await answer.text()).toBe(201);
  return answer;
}

async function referrers(subject: string, options?: RequestInit): Promise<string[]> {
  const answer = await ask(`referrers/${subject}`, options);
  expect([answer.status, answer.headers.get("content-type")]).toEqual([200, OCI_INDEX]);
  const { manifests } = (await answer.json()) as { manifests: { digest: string }[] };
  return manifests.map(({ digest }) => digest).sort();
}

function descriptorOf(content: Buffer): object {
  return { digest: digestOf(content), size: content.length };
}

function referrer(fields: object): Buffer {
  const content = { config: { ...descriptorOf(config), mediaType: "text/plain" }, layers: [] };
  const subject = descriptorOf(manifest);
  return Buffer.from(JSON.stringify({ schemaVersion: 2, ...content, subject, ...fields }));
}

function indexOf(...manifests: Buffer[]): Buffer {
  return Buffer.from(JSON.stringify({ schemaVersion: 2, manifests: manifests.map(descriptorOf) }));
}
