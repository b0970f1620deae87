/**
 * Reads the manifests and indexes of the OCI Image Format Specification, and Docker's forms of
 * them.
 */
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import type { Blob } from "../../../../shared/model/stored-image.js";

export const OCI_INDEX = "application/vnd.oci.image.index.v1+json";
const OCI_MANIFEST = "application/vnd.oci.image.manifest.v1+json";

export interface Manifest {
  readonly mediaType: string;
  /** The manifests of an index. */
  readonly children: readonly Blob[];
  /** An index has no configuration. */
  readonly config: Blob | undefined;
  readonly layers: readonly Blob[];
  /** The digest of the manifest that this one is about. */
  readonly subject: string | undefined;
  /** The default is the media type of the configuration. */
  readonly artifactType: string | undefined;
  readonly annotations: Readonly<Record<string, unknown>> | undefined;
}

export function isDigest(text: string): boolean {
  return /^sha256:[0-9a-f]{64}$/.test(text);
}

/** @throws InvalidArgumentError */
export function parseManifest(text: string): Manifest {
  const { config, layers, manifests, mediaType, schemaVersion, ...optional } = fieldsOf(text);
  const isIndex = Array.isArray(manifests);
  if (schemaVersion !== 2 || !(isIndex || Array.isArray(layers)))
    throw new InvalidArgumentError("this is no manifest or index of version 2");
  const isNamed = typeof mediaType === "string" && /^application\/[\w.+-]+$/.test(mediaType);
  const defaultType = isIndex ? OCI_INDEX : OCI_MANIFEST;
  const subject = textOf(optional["subject"], "digest") ?? "";
  const annotations = Object.entries(Object(optional["annotations"]) as object).filter(
    ([, value]) => typeof value === "string",
  );
  return {
    mediaType: isNamed ? mediaType : defaultType,
    children: isIndex ? manifests.map(blobOf) : [],
    config: isIndex ? undefined : blobOf(config),
    layers: isIndex ? [] : (layers as unknown[]).map(blobOf),
    subject: isDigest(subject) ? subject : undefined,
    artifactType: textOf(optional, "artifactType") ?? textOf(config, "mediaType"),
    annotations: annotations.length > 0 ? Object.fromEntries(annotations) : undefined,
  };
}

/** @returns undefined for what is no image to run, such as an attestation */
export function platformOf(configuration: string): string | undefined {
  const { architecture, os } = fieldsOf(configuration);
  const isKnown = (word: unknown): word is string =>
    typeof word === "string" && /^\w{1,32}$/.test(word) && word !== "unknown";
  return isKnown(os) && isKnown(architecture) ? `${os}/${architecture}` : undefined;
}

function blobOf(descriptor: unknown): Blob {
  const { digest, size } = Object(descriptor) as Record<string, unknown>;
  if (typeof digest === "string" && isDigest(digest) && Number.isSafeInteger(size))
    return { digest, size: size as number };
  throw new InvalidArgumentError(
    "a manifest must name each blob by its size and its SHA-256 digest",
  );
}

function textOf(object: unknown, field: string): string | undefined {
  const value = (Object(object) as Record<string, unknown>)[field];
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** Text that is no JSON has no fields. */
function fieldsOf(text: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(text)) as Record<string, unknown>;
  } catch {
    return {};
  }
}
