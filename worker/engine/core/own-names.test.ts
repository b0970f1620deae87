import { expect, test } from "vitest";

import type { ContainerSpec } from "../../../shared/docker-api/container-spec.js";
import { ownNames } from "./own-names.js";

function namesFor(check: string, more: ContainerSpec = {}): string[] {
  const spec = {
    ContainerSpec: { Healthcheck: { Test: ["CMD-SHELL", check] }, ...more },
    Networks: ["front", "back"].map((Target) => ({ Target, Aliases: ["web"] })),
  };
  return ownNames(spec, [
    { networkId: "ingress", addresses: ["10.0.0.5"] },
    { networkId: "front", addresses: ["10.1.0.5"] },
    { networkId: "back", addresses: ["10.2.0.5"] },
  ]);
}

test.each([
  "wget -q --spider http://web:3000/",
  "curl -f http://user:pass@web/up || exit 1",
  "curl -f web:80",
  "nc -z web 80",
  "echo > /dev/tcp/web/80",
  "pg_isready -h web",
  "mysqladmin ping --host=web",
])("the name in `%s` leads to the task", (check) => {
  expect(namesFor(check)).toEqual(["10.1.0.5 web"]);
});

test.each([
  "pg_isready -U web -d web",
  "curl http://web:pass@localhost/web",
  "curl http://web2:80",
])("`%s` does not ask the service", (check) => {
  expect(namesFor(check)).toEqual([]);
});

test("the user's entry and a primary take precedence", () => {
  expect(namesFor("curl web:80", { Hosts: ["127.0.0.1 web"] })).toEqual([]);
  expect(namesFor("curl web:80", { Labels: { "skep.primary.cmd": "true" } })).toEqual([]);
});
