import { expect, test } from "vitest";

import { usesDnsChallenge } from "./dns-challenge.js";
import { ROUTER } from "./settings/table/router.js";

test.each(["Bücher.de.", "xn--bcher-kva.de"])("the domain %s covers the names in it", (domain) => {
  expect(ROUTER.rows.acmeDnsDomains.syntax.problem?.(domain)).toBeUndefined();
  const hosts = ["xn--bcher-kva.de", "www.xn--bcher-kva.de", "axn--bcher-kva.de"];
  expect(hosts.map((host) => usesDnsChallenge(host, [domain]))).toEqual([true, true, false]);
});
