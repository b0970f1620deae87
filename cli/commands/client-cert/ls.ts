/** `skep client-cert ls`: lists the certificates of clients. */
import type { ShownClientCertificate } from "../../../shared/docker-api/client-certificate.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { compareNaturally, humanDuration } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";

/** `revoke` needs this many characters of an id. */
export const ID_WIDTH = 12;

interface Row extends ShownClientCertificate {
  readonly nowMs: number;
}

const VIEW: ListView<Row> = {
  fields: {
    ID: { header: "ID", of: ({ ID }) => ID.slice(0, ID_WIDTH) },
    Name: { header: "NAME", of: ({ Name }) => Name },
    Role: { header: "ROLE", of: ({ Role }) => Role },
    Status: { header: "STATUS", of: statusOf },
    CreatedAt: { header: "CREATED AT", of: ({ CreatedAt }) => CreatedAt },
    ExpiresAt: { header: "EXPIRES AT", of: ({ ExpiresAt }) => ExpiresAt },
  },
  columns: ["ID", "Name", "Role", "Status"],
};

export const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the certificates of clients",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG },
  async run({ client, clock, stdout }, { flags }) {
    const certificates = await client.request("GET /skep/v1/client-certs");
    const rows = certificates
      .toSorted((a, b) => compareNaturally(a.Name, b.Name))
      .map((certificate) => ({ ...certificate, nowMs: clock.wallMs() }));
    await printList(stdout, VIEW, rows, { format: flags.format, ids: "with-columns" });
  },
});

function statusOf({ ExpiresAt, RevokedAt, nowMs }: Row): string {
  if (RevokedAt !== undefined) return `Revoked ${humanDuration(nowMs - Date.parse(RevokedAt))} ago`;
  const leftMs = Date.parse(ExpiresAt) - nowMs;
  return leftMs > 0 ? `Valid for ${humanDuration(leftMs)}` : "Expired";
}
