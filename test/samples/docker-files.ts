/** Responses of Docker's API for secrets and configs, for a `FakeDaemon`. */
import type { Config } from "../../shared/docker-api/config.js";
import type { Secret } from "../../shared/docker-api/secret.js";
import type { RequestHandler } from "../setup/fake-daemon.js";

const HOUR_MS = 3_600_000;
const OLD = { CreatedAt: "2020-01-02T03:04:05.060708Z", UpdatedAt: "2020-01-02T03:04:06Z" };

export function dockerFiles(nowMs: number): Readonly<Record<string, RequestHandler>> {
  const recent = {
    CreatedAt: new Date(nowMs - 50 * HOUR_MS).toISOString(),
    UpdatedAt: new Date(nowMs - HOUR_MS).toISOString(),
  };
  const secrets: Secret[] = [
    {
      ID: "s10000000000000000000000a",
      Version: { Index: 11 },
      ...recent,
      Spec: { Name: "key10", Labels: {} },
    },
    {
      ID: "s20000000000000000000000b",
      Version: { Index: 12 },
      ...OLD,
      Spec: {
        Name: "key9",
        Labels: { team: "a" },
        Driver: { Name: "vault", Options: { path: "x" } },
        Templating: { Name: "golang" },
      },
    },
  ];
  const configs: Config[] = [
    {
      ID: "c10000000000000000000000a",
      Version: { Index: 13 },
      ...recent,
      Spec: { Name: "conf", Labels: {}, Data: "YQ==" },
    },
    {
      ID: "c20000000000000000000000b",
      Version: { Index: 14 },
      ...OLD,
      Spec: {
        Name: "app",
        Labels: { team: "a", bare: "" },
        Data: "bGlzdGVuIDgwOwpyb290IC93d3c7Cg==",
      },
    },
  ];
  // Pages show dates and lists show ages, and neither may depend on the day of the test.
  const longAgo = new Date(nowMs - 6.5 * 365 * 24 * HOUR_MS).toISOString();
  const listed = (file: Config | Secret) =>
    file.CreatedAt === OLD.CreatedAt ? { ...file, CreatedAt: longAgo, UpdatedAt: longAgo } : file;
  return {
    "GET /secrets": () => secrets.map(listed),
    "GET /configs": () => configs.map(listed),
    ...Object.fromEntries(
      secrets.map((one) => [`GET /secrets/${one.Spec.Name ?? ""}`, () => one] as const),
    ),
    ...Object.fromEntries(
      configs.map((one) => [`GET /configs/${one.Spec.Name ?? ""}`, () => one] as const),
    ),
  };
}
