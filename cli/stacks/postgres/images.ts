/** Recognizes the images whose place the recipe can take. */
import { parseImageReference } from "../../../shared/model/image-reference.js";
import { ComposeFileError } from "../core/problems.js";

/** The release that Debian's packages in the recipe's Dockerfile have. */
export const MAJOR_RELEASE = 17;

export const KEEP_SERVICE = "keep the service, and give its volume `x-standby: true`";

interface Variant {
  readonly repository: RegExp;
  /** Its group has the major release. */
  readonly tag: RegExp;
  readonly packages: readonly string[];
}

/** All of them start as the official image does. */
const VARIANTS: readonly Variant[] = [
  { repository: /^postgres$|(^|\/)library\/postgres$/, tag: /^(\d+)/, packages: [] },
  { repository: /(^|\/)pgvector\/pgvector$/, tag: /\bpg(\d+)/, packages: ["pgvector"] },
  { repository: /(^|\/)postgis\/postgis$/, tag: /^(\d+)-/, packages: ["postgis-3"] },
];

const OTHER_SERVERS =
  /(^|[/-])(postgres(ql)?|pgvector|pgvecto-rs|postgis|pgautoupgrade|timescaledb(-ha)?)$/;

export interface ServerImage {
  readonly major: number;
  /** The Debian packages of the extensions that the image adds. */
  readonly packages: readonly string[];
}

/** Whether the image is a server of PostgreSQL, also one that the recipe cannot replace. */
export function isServerImage(image: string): boolean {
  return OTHER_SERVERS.test(image.replace(/[:@$][^/]*$/, "").replace(/@.*/, ""));
}

/** @throws ComposeFileError with the alternative */
export function serverImage(image: string): ServerImage {
  const parsed = parseImageReference(image);
  const { path = "", tag = "latest" } = parsed.ok ? parsed.reference : {};
  const variant = VARIANTS.find(({ repository }) => repository.test(path));
  if (variant === undefined)
    throw new ComposeFileError(
      `x-postgres takes the place of the images postgres, pgvector/pgvector and postgis/postgis, and lacks what ${image} adds: ${KEEP_SERVICE}`,
      "image",
    );
  const major = Number(variant.tag.exec(tag)?.[1] ?? Infinity);
  if (major > MAJOR_RELEASE)
    throw new ComposeFileError(
      `x-postgres has PostgreSQL ${MAJOR_RELEASE}, which cannot load the data of a later release, as ${image} may have: choose a tag up to ${MAJOR_RELEASE} if the data allows that, or ${KEEP_SERVICE}`,
      "image",
    );
  const packages = variant.packages.map((name) => `postgresql-${MAJOR_RELEASE}-${name}`);
  return { major, packages };
}
