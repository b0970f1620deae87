/**
 * Release 0.3.0 keeps webhooks and the records of certificates in reserved secrets, with their
 * facts as JSON in a label. They are read and written in this form until every manager reads
 * records, so that either release can lead during an upgrade. No other kind has this form.
 */
import { ROUTER_SECRET_PREFIX } from "../../../../shared/model/router.js";
import type { Secret } from "../../../../shared/model/secret.js";
import { WEBHOOK_SECRET_PREFIX } from "../../../../shared/model/webhook.js";
import type { RecordKind, StoredRecord } from "../../../../shared/records/record.js";
import type { StoreView } from "../../core/view.js";

const WEBHOOK_LABEL = `${WEBHOOK_SECRET_PREFIX}facts`;
const ROUTER_LABEL = `${ROUTER_SECRET_PREFIX}facts`;

/** The kinds of the routers' secrets, by their names in the label. */
const ROUTER_KINDS = new Map<string, RecordKind>([
  ["root", "local-root"],
  ["local", "local-certificate"],
  ["acme", "acme-certificate"],
  ["account", "acme-account"],
  ["directory", "acme-directory"],
  ["order", "acme-order"],
  ["name", "certificate-status"],
]);

/** A hyphen in base64: the data of a secret is never empty. */
const NO_DATA = "LQ==";

/** The store never modifies a secret or a list, so each is read once. */
const bySecret = new WeakMap<Secret, StoredRecord | undefined>();
const byList = new WeakMap<readonly Secret[], ReadonlyMap<string, StoredRecord>>();

/** @returns the records by their ids; the `uid` of each is the id of its secret */
export function recordsInSecrets(view: StoreView): ReadonlyMap<string, StoredRecord> {
  const secrets = view.secrets();
  const known = byList.get(secrets);
  if (known !== undefined) return known;
  const found = secrets.map(recordInSecret).filter((record) => record !== undefined);
  const records = new Map(found.map((record) => [record.id, record]));
  byList.set(secrets, records);
  return records;
}

/** @returns undefined for all other secrets */
export function recordInSecret(secret: Secret | undefined): StoredRecord | undefined {
  if (secret === undefined) return undefined;
  if (!bySecret.has(secret)) bySecret.set(secret, read(secret));
  return bySecret.get(secret);
}

/**
 * @param keyHash SHA-256 of the key, in hexadecimal
 * @returns undefined for a kind that release 0.3.0 does not have
 */
export function secretOfRecord(
  { data, facts, key, kind }: StoredRecord,
  keyHash: string,
): Pick<Secret, "data" | "spec"> | undefined {
  if (kind === "webhook") {
    const labels = { [WEBHOOK_LABEL]: JSON.stringify(facts) };
    return { spec: { Name: WEBHOOK_SECRET_PREFIX + key, Labels: labels }, data };
  }
  const [name] = [...ROUTER_KINDS].find(([, routerKind]) => routerKind === kind) ?? [];
  if (name === undefined) return undefined;
  const secretName = `${ROUTER_SECRET_PREFIX}${name}.${keyHash.slice(0, 32)}`;
  const labels = { [ROUTER_LABEL]: JSON.stringify({ kind: name, key, ...facts }) };
  return { spec: { Name: secretName, Labels: labels }, data: data || NO_DATA };
}

function read({ data, id: uid, spec, ...times }: Secret): StoredRecord | undefined {
  const content = contentOf(spec);
  if (content === undefined) return undefined;
  const id = `${content.kind}/${content.key}`;
  return { id, uid, ...content, ...times, data: data === NO_DATA ? "" : data } as StoredRecord;
}

function contentOf({
  Labels = {},
  Name = "",
}: Secret["spec"]): { kind: RecordKind; key: string; facts: object } | undefined {
  if (Name.startsWith(WEBHOOK_SECRET_PREFIX)) {
    const facts = parse(Labels[WEBHOOK_LABEL]);
    return facts && { kind: "webhook", key: Name.slice(WEBHOOK_SECRET_PREFIX.length), facts };
  }
  if (!Name.startsWith(ROUTER_SECRET_PREFIX)) return undefined;
  const { kind: name, key, ...facts } = parse(Labels[ROUTER_LABEL]) ?? {};
  const kind = ROUTER_KINDS.get(String(name));
  return kind && { kind, key: String(key), facts };
}

function parse(label = ""): Readonly<Record<string, unknown>> | undefined {
  try {
    return { ...(JSON.parse(label) as object) };
  } catch {
    return undefined; // release 0.2.0 did not reserve the names, so this is a user's secret
  }
}
