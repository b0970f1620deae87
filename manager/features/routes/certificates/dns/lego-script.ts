/**
 * The script that runs lego 4 for one order. It has the account's key and the credentials, and
 * passes them only to commands that are built into the shell, so no list of processes shows them.
 */
import { createPrivateKey } from "node:crypto";

import { shellWord } from "../../../../../shared/core/shell-word.js";
import { assert } from "../../../../../shared/errors/assert.js";
import type { RouterSettings } from "../../../../../shared/model/settings/table/router.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import { privateText } from "../../../../store/records/private-text.js";
import { replacedId } from "../certificate-id.js";
import type { NameState } from "../core/attempts.js";
import { keyPairOf } from "../key-pair.js";

/** With a registered account, lego uses `--email` only for the names of its files. */
const USER = "skep";

export function legoScript(
  { facts, key: host }: StoredRecord<"dns-order">,
  state: NameState,
  settings: RouterSettings,
  variables: ReadonlyMap<string, string>,
): string {
  const { account } = state;
  assert(account !== undefined, "orders follow the registration");
  const server = new URL(facts.directory);
  const folder = `accounts/${server.host.replaceAll(":", "_")}/${USER}`;
  const registration = { uri: account.facts.url, body: { status: "valid" } };
  const key = createPrivateKey(privateText(account)).export({ type: "sec1", format: "pem" });
  const replaced = replacedChain(state);
  const files = {
    [`${folder}/account.json`]: JSON.stringify({ registration }),
    [`${folder}/keys/${USER}.key`]: key,
    "request.pem": facts.csrPem,
    "roots.pem": settings.acmeRoots,
    ...(replaced && { [`certificates/${host.replace("*", "_")}.crt`]: replaced }),
  };
  const words = [
    "--path=.",
    "--csr=request.pem",
    "--filename=issued",
    `--email=${USER}`,
    `--server=${server.href}`,
    // The account is bound already, but lego demands the flag if the directory requires a binding.
    "--eab",
    `--dns=${settings.acmeDns}`,
    ...settings.acmeDnsResolvers.map((resolver) => `--dns.resolvers=${resolver}`),
    ...(settings.acmeDnsCheck === "off" ? ["--dns.disable-cp"] : []),
    // Only `renew` sends `replaces`. With negative days, it leaves the decision to the leader.
    ...(replaced ? ["renew", "--days=-1"] : ["run"]),
  ];
  const trust = "export LEGO_CA_CERTIFICATES=roots.pem LEGO_CA_SYSTEM_CERT_POOL=true";
  return [
    `set -e; umask 077; mkdir -p certificates ${shellWord(`${folder}/keys`)}`,
    ...Object.entries(files).map(
      ([path, text]) => `printf %s ${shellWord(text)} >${shellWord(path)}`,
    ),
    ...[...variables].map(([name, value]) => `export ${name}=${shellWord(value)}`),
    ...(settings.acmeRoots === "" ? [] : [trust]),
    // The official image has the program in its root.
    `PATH=$PATH:/; exec lego ${words.map(shellWord).join(" ")}\n`,
  ].join("\n");
}

/** After a refusal the order replaces nothing, because that may have been the cause. */
function replacedChain(state: NameState): string | undefined {
  if (state.name?.facts.failure?.kind === "refused" || !replacedId(state)) return undefined;
  const pair = state.certificate && keyPairOf(state.certificate);
  return typeof pair === "object" ? pair.chainPem : undefined;
}
