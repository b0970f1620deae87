/**
 * Referrers are manifests about another one, their subject: signatures, attestations and the like. One that
 * is pushed on its own is stored as an image, with a tag that extends the specification's fallback tag.
 */
import type { StoredImage } from "../../../../shared/model/stored-image.js";
import type { Manifest } from "./manifest.js";

/** BuildKit pushes these as parts of an index, which keeps them. */
const BUILDKIT_ATTESTATION = "application/vnd.docker.attestation.manifest.v1+json";
const REFERRER_NAME = /:sha256-([0-9a-f]{64})\.[0-9a-f]{32}$/;

/** @returns undefined if the manifest needs no such tag */
export function referrerTag(
  { artifactType, subject }: Manifest,
  digest: string,
): string | undefined {
  if (subject === undefined || artifactType === BUILDKIT_ATTESTATION) return undefined;
  return `${fallbackTag(subject)}.${digest.slice("sha256:".length).slice(0, 32)}`;
}

/** @returns undefined for a name that a user has chosen */
export function subjectOf(name: string): string | undefined {
  const hex = REFERRER_NAME.exec(name)?.[1];
  return hex && `sha256:${hex}`;
}

/** A referrer is in the index that has its subject, in the index of the fallback tag, or on its own. */
export function mayHaveReferrers(image: StoredImage, repository: string, subject: string): boolean {
  const start = `${repository}:${fallbackTag(subject)}`;
  return (
    image.names.some((name) => name.startsWith(start)) ||
    (image.id !== subject && image.blobs.some(({ digest }) => digest === subject))
  );
}

function fallbackTag(subject: string): string {
  return subject.replace(":", "-");
}
