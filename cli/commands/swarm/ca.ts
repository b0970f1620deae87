/** `skep swarm ca`: prints the root certificate of the swarm, or replaces it. */
import type { CAConfig } from "../../../shared/docker-api/swarm-spec.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { type FlagSet, type FlagValues, single } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { waitForRotation } from "../../output/progress/wait-for-rotation.js";
import { readPem, SPEC_FLAGS } from "./spec-flags.js";

const FLAGS = {
  "ca-cert": single(
    "pem-file",
    "Path to the PEM-formatted root CA certificate to use for the new cluster",
    readPem,
  ),
  "ca-key": single(
    "pem-file",
    "Path to the PEM-formatted root CA key to use for the new cluster",
    readPem,
  ),
  "cert-expiry": SPEC_FLAGS["cert-expiry"],
  detach: toggle("Exit immediately instead of waiting for the root rotation to converge", {
    short: "d",
  }),
  "external-ca": SPEC_FLAGS["external-ca"],
  quiet: toggle("Suppress progress output", { short: "q" }),
  rotate: toggle(
    "Rotate the swarm CA - if no certificate or key are provided, new ones will be generated",
  ),
} satisfies FlagSet;

const NEED_ROTATE = ["ca-cert", "ca-key", "cert-expiry", "external-ca"] as const;

export const caCommand = defineCommand({
  name: "ca",
  summary: "Display and rotate the root CA",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: FLAGS,
  async run(context, { flags }) {
    checkFlags(flags);
    if (flags.rotate === true) {
      await requestRotation(context, flags);
      if (flags.detach === true) return;
      const progress = flags.quiet === true ? "quiet" : "shown";
      if ((await waitForRotation(context, { progress })) === "interrupted") return;
      if (flags.quiet === true) return;
    }
    const { TLSInfo: tls } = await context.client.request("GET /swarm");
    const root = tls?.TrustRoot?.trim() ?? "";
    if (root === "") throw new UsageError("no CA information available");
    printLine(context.stdout, root);
  },
});

/** @throws UsageError */
function checkFlags(flags: FlagValues<typeof FLAGS>): void {
  const ignored = NEED_ROTATE.find((name) => flags[name] !== undefined);
  if (flags.rotate !== true) {
    if (ignored === undefined) return;
    throw new UsageError(`\`--${ignored}\` flag requires the \`--rotate\` flag to update the CA`);
  }
  const hasCertificate = flags["ca-cert"] !== undefined;
  const isExternal = (flags["external-ca"] ?? []).length > 0;
  if (isExternal && !hasCertificate) {
    throw new UsageError(
      "rotating to an external CA requires the `--ca-cert` flag to specify the external CA's cert - " +
        "to add an external CA with the current root CA certificate, use the `update` command instead",
    );
  }
  if (hasCertificate && !isExternal && flags["ca-key"] === undefined) {
    throw new UsageError(
      "the --ca-cert flag requires that a --ca-key flag and/or --external-ca flag be provided as well",
    );
  }
}

async function requestRotation(
  { client }: Pick<CommandContext, "client">,
  flags: FlagValues<typeof FLAGS>,
): Promise<void> {
  const { Version: version, Spec: spec } = await client.request("GET /swarm");
  const { "ca-cert": certificate, "ca-key": key, "cert-expiry": expiry } = flags;
  // As with Docker's command line, an external authority without a certificate is an authority for
  // the present root.
  const external = flags["external-ca"]?.map((authority) => ({
    CACert: certificate ?? "",
    ...authority,
  }));
  const isOwn = certificate !== undefined || key !== undefined;
  const ca: CAConfig = {
    ...spec.CAConfig,
    ...(expiry !== undefined && { NodeCertExpiry: expiry }),
    ...(external !== undefined && { ExternalCAs: external }),
    ...(certificate !== undefined && { SigningCACert: certificate }),
    ...(key !== undefined && { SigningCAKey: key }),
    ...(!isOwn && { ForceRotate: (spec.CAConfig?.ForceRotate ?? 0) + 1 }),
  };
  const body = { ...spec, CAConfig: ca };
  await client.request("POST /swarm/update", { query: { version: version.Index }, body });
}
