/** The operator replaces the cluster's root certificate, and so the certificates of all nodes. */
import type { StepKind } from "../step.js";
import { attempt } from "./attempt.js";

export const rotateRoot: StepKind = () => ({
  title: "rotate the root certificate",
  usualS: 10,
  async run(site) {
    const root = async (): Promise<string | undefined> =>
      (await site.managers.read("GET /swarm")).TLSInfo?.TrustRoot;
    const before = await root();
    await attempt(site, {
      words: ["swarm", "ca", "--rotate"],
      contradiction: async () => ((await root()) === before ? "the root is the same" : undefined),
    });
  },
});
