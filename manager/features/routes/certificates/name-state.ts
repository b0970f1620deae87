/** Collects the records that decide about the ACME certificate of a name. */
import { usesDnsChallenge } from "../../../../shared/model/dns-challenge.js";
import {
  type RouterSettings,
  routerSettings,
} from "../../../../shared/model/settings/table/router.js";
import { formatHash, stableHash } from "../../../../shared/model/stable-hash.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import type { NameState } from "./core/attempts.js";

export interface AcmeState {
  readonly settings: RouterSettings;
  /** What routers append to the token of a challenge. */
  readonly suffix: string;
  /** The version changes with every setting that affects an order. */
  readonly version: string;
  usesDns(host: string): boolean;
  /** The result is valid only as long as the view is. */
  of(host: string): NameState;
}

export function acmeState(view: StoreView): AcmeState {
  const settings = routerSettings(view.cluster()?.spec);
  const { acmeBinding, acmeDirectory: directory, acmeEmail, acmeRoots } = settings;
  const shared = {
    directory,
    settings: formatHash(
      stableHash([acmeEmail, acmeRoots, acmeBinding, view.secretByName(acmeBinding)?.id]),
    ),
    check: settings.acmeCheck,
    account: findRecord(view, "acme-account", directory),
    usage: findRecord(view, "acme-directory", directory),
  };
  const dnsSettings = formatHash(
    stableHash([
      shared.settings,
      settings.acmeDns,
      settings.acmeDnsCheck,
      settings.acmeDnsImage,
      settings.acmeDnsResolvers,
      view.secretByName(settings.acmeDnsCredentials)?.id,
    ]),
  );
  const usesDns = (host: string): boolean => usesDnsChallenge(host, settings.acmeDnsDomains);
  return {
    settings,
    version: [shared.check, directory, dnsSettings, ...settings.acmeDnsDomains].join(),
    usesDns,
    suffix: shared.account?.facts.suffix ?? view.cluster()?.id ?? "",
    of: (host) => ({
      ...shared,
      certificate: findRecord(view, "acme-certificate", host),
      order: findRecord(view, "acme-order", host),
      name: findRecord(view, "certificate-status", host),
      ...(usesDns(host) && { settings: dnsSettings, order: undefined }),
    }),
  };
}
