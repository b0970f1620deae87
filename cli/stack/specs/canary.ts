/** The labels for `deploy.update_config.canary`. */
import { CANARY_LABELS } from "../../../shared/model/canary.js";
import { omitUndefined } from "../../omit-undefined.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeService } from "../schema/service.js";

export function canaryLabels({ deploy }: ComposeService): Record<string, string> {
  const { canary, "x-canary": extension } = deploy?.update_config ?? {};
  if (canary !== undefined && extension !== undefined)
    throw new ComposeFileError("update_config has both canary and x-canary", "deploy");
  const given = canary ?? extension;
  if (given === undefined) return {};
  const settings = typeof given === "number" ? { replicas: given } : given;
  return omitUndefined({
    [CANARY_LABELS.count]: String(settings.replicas ?? 1),
    [CANARY_LABELS.share]: settings.share,
    [CANARY_LABELS.header]: settings.header,
    [CANARY_LABELS.maxErrors]: settings.max_errors,
  });
}
