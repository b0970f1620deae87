/** Renders `skep node inspect --pretty`. */
import type { Node, NodeDescription } from "../../shared/docker-api/node-spec.js";
import { shownNetworkFault } from "../../shared/model/node.js";
import { NANO_CPUS_PER_CPU } from "../../shared/model/resources.js";
import { capitalized, goTimestamp, humanSize } from "./human.js";
import { line, page, type PageLine, pairLines, section } from "./page.js";

export function nodePage(node: Node): string {
  const { Spec: spec, Description: description, Status: status, ManagerStatus: manager } = node;
  const fault = shownNetworkFault(description);
  return page([
    line("ID:\t\t\t", node.ID),
    line("Name:\t\t\t", spec.Name),
    section("Labels:", pairLines(" - ", spec.Labels)),
    `Hostname:              \t${description.Hostname ?? ""}`,
    `Joined at:             \t${goTimestamp(node.CreatedAt)}`,
    "Status:",
    ` State:\t\t\t${capitalized(status.State ?? "")}`,
    line(" Message:              \t", capitalized(status.Message ?? "")),
    ` Availability:         \t${capitalized(spec.Availability ?? "")}`,
    ...(status.DrainWaits ?? []).map((wait) => ` Drain waits:\t\t${wait}`),
    line(" Address:\t\t", status.Addr),
    line(" Network:\t\t", fault && `The node ${fault.Cause}. ${fault.Remedy}`),
    section(
      "Manager Status:",
      manager === undefined
        ? []
        : [
            ` Address:\t\t${manager.Addr ?? ""}`,
            ` Raft Status:\t\t${capitalized(manager.Reachability ?? "")}`,
            ` Leader:\t\t${manager.Leader === true ? "Yes" : "No"}`,
          ],
    ),
    "Platform:",
    ` Operating System:\t${description.Platform?.OS ?? ""}`,
    ` Architecture:\t\t${description.Platform?.Architecture ?? ""}`,
    "Resources:",
    ` CPUs:\t\t\t${Math.trunc((description.Resources?.NanoCPUs ?? 0) / NANO_CPUS_PER_CPU)}`,
    ` Memory:\t\t${humanSize(description.Resources?.MemoryBytes ?? 0)}`,
    ...protectionLines(description),
    section("Plugins:", pluginLines(description)),
    `Engine Version:\t\t${description.Engine?.EngineVersion ?? ""}`,
    section("Engine Labels:", pairLines(" - ", description.Engine?.Labels)),
    tlsSection(description),
  ]);
}

function protectionLines({ Protection: protection = {} }: NodeDescription): PageLine[] {
  const { Missing: missing, OfferedBytes: offered } = protection;
  return [
    line(" Memory for tasks:\t", offered === undefined ? undefined : humanSize(offered)),
    line(" Not protected:\t\t", missing),
  ];
}

function pluginLines({ Engine: engine }: NodeDescription): string[] {
  const byType = new Map<string, string[]>();
  for (const { Type: type = "", Name: name = "" } of engine?.Plugins ?? []) {
    byType.getOrInsert(type, []).push(name);
  }
  return [...byType]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([type, names]) => ` ${type}:\t\t${names.join(", ")}`);
}

function tlsSection({ TLSInfo: tls }: NodeDescription): string | undefined {
  if (tls?.TrustRoot === undefined) return undefined;
  return [
    "TLS Info:",
    " TrustRoot:",
    tls.TrustRoot,
    ` Issuer Subject:\t${tls.CertIssuerSubject ?? ""}`,
    ` Issuer Public Key:\t${tls.CertIssuerPublicKey ?? ""}`,
  ].join("\n");
}
