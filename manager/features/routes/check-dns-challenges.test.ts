import { afterEach, beforeEach, expect, test } from "vitest";

import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import { checkedCommands, runAdvice } from "../../../test/setup/advice.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";
import { runSkep } from "../../../test/setup/run-skep.js";
import { ADD_OLD_MANAGER } from "../../../test/store/old-manager.js";
import { readDnsCredentials } from "./certificates/dns/dns-credentials.js";

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
  await post("/secrets/create", { Name: "dns", Data: btoa("TOKEN=first") });
});
afterEach(() => api[Symbol.asyncDispose]());

const skep = (line: string) => runSkep(line.split(" "), { socketPath: api.socketPath });
const { refusal, succeed } = checkedCommands(skep);

async function post(path: string, body: object, role: ClientRole = "admin"): Promise<string> {
  const { status, text } = await api.callAs(role, { path, body });
  return status < 300 ? "accepted" : text;
}

async function configure(provider: string, settings: Record<string, string> = {}): Promise<string> {
  const { Spec, Version } = await api.inspect("/swarm");
  const Labels: Record<string, string> = { "skep.router.acme-dns": provider };
  for (const [name, value] of Object.entries(settings))
    Labels[`skep.router.acme-dns-${name}`] = value;
  return await post(`/swarm/update?version=${Version.Index}`, { ...Spec, Labels });
}

function rotate(data: string | Buffer, role?: ClientRole): Promise<string> {
  return post("/skep/v1/secrets/dns/rotate", { Data: Buffer.from(data).toString("base64") }, role);
}

test("a wildcard needs a provider, which then stays", async () => {
  const spec = { TaskTemplate: TASK_TEMPLATE, Labels: { "skep.route": "*.example.com:80" } };
  await runAdvice(await post("/services/create", spec), "router update", skep, {
    PROVIDER: "pdns",
  });
  expect(await post("/services/create", spec)).toBe("accepted");
  expect(await configure("")).toContain("*.example.com needs a DNS provider");
});

test("settings are checked", async () => {
  expect(await configure("manual")).toContain("automatic DNS provider");
  expect(await configure("", { domains: "example.com" })).toContain("need a provider");
  expect(await configure("pdns", { domains: "*.example.com" })).toContain("without a wildcard");
  expect(await configure("pdns", { image: "skep.internal/lego" })).toContain("has no image");
  expect(await configure("pdns", { resolvers: "192.0.2.1:70000" })).toContain("not an IP address");
  expect(await configure("pdns", { resolvers: "192.0.2.1\n192.0.2.1:54\n::1\n[::1]:54" })).toBe(
    "accepted",
  );
  await rotate("hunter2");
  expect(await configure("pdns", { credentials: "dns" })).toContain("line 1 of the secret dns");
  await api.store.update((tx) => tx.apply(ADD_OLD_MANAGER));
  expect(await configure("rfc2136")).toContain("needs a newer release");
});

test("credentials in use stay, and only an administrator replaces them with valid ones", async () => {
  await configure("pdns", { credentials: "DNS" });
  const removal = await api.callAs("admin", { method: "DELETE", path: "/secrets/dns" });
  expect(removal.text).toContain("in use for DNS challenges");
  expect(await rotate("TOKEN=second", "operator")).toContain("needs the role admin");
  for (const [text, problem] of Object.entries({
    "HUNTER2==": "needs lines of NAME=value",
    "dns_token = hunter2": "in capitals",
    "A=hunter2 \\\nB=1": "remove the backslash",
    "A=“hunter2”": "typographic quotes",
    "A=1\nPATH=hunter2": "line 2 of the secret DNS: Skep sets PATH itself",
  })) {
    const answer = await rotate(text);
    expect(answer).toContain(problem);
    expect(answer).not.toMatch(/hunter2/i);
  }
  const saved = "\uFEFF# keys\r\nexport A = \"$x\\n\"\r\n\r\nB='1\r\n2'";
  expect(await rotate(Buffer.from(saved, "utf16le"))).toBe("accepted");
  expect(readDnsCredentials(api.store.committed, "dns")).toEqual(
    new Map(Object.entries({ A: "$x\\n", B: "1\n2" })),
  );
});

test("credentials are removed once the routers have others", async () => {
  await configure("pdns", { credentials: "dns" });
  await post("/secrets/create", { Name: "next", Data: btoa("TOKEN=second") });
  await runAdvice(await refusal("secret rm dns"), "router update", skep, { SECRET: "next" });
  await succeed("secret rm dns");
});
