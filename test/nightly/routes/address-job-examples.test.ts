/** The scripts of the address jobs for clouds, with the variables of their Compose files, against servers on loopback. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { promisify } from "node:util";

import { afterAll, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";

import { offlineEnvironment, provideTools, startMoto, toolsObstacle } from "../../aws/aws-tools.js";
import { condaObstacle, provideConda } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";

const LONG = { timeout: 10 * 60_000 };
const JQ = { name: "jq", packages: ["jq"] };

const folder = mkdtempSync(join(tmpdir(), "skep-address-jobs-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** It inherits no variable, so neither the user's credentials nor a proxy apply. */
async function run(
  [program, ...args]: [string, ...string[]],
  options: { env: NodeJS.ProcessEnv },
): Promise<string> {
  return (await promisify(execFile)(program, args, options)).stdout;
}

/** @param given takes precedence over the Compose file */
function runExample(name: string, given: NodeJS.ProcessEnv): Promise<string> {
  const example = join("deploy/examples/address-jobs", name);
  const text = readFileSync(join(example, "compose.yaml"), "utf8")
    .replaceAll(/\$\{\w+:-(.*)\}/g, "$1")
    .replaceAll("/run/secrets", folder);
  const { services } = parse(text) as { services: { update: { environment: object } } };
  return run(["sh", join(example, "update.sh")], {
    env: { ...services.update.environment, ...given },
  });
}

describeIf("the job for Route 53", toolsObstacle, () => {
  test("replaces the records in moto, and removes a family without routers", LONG, async () => {
    const python = await provideTools();
    const endpoint = await startMoto(python);
    writeFileSync(
      join(folder, "aws"),
      `#!/bin/sh\nexec ${python} -m awscli --endpoint-url ${endpoint} "$@"\n`,
      { mode: 0o755 },
    );
    const env = { ...offlineEnvironment(endpoint), HOME: folder, PATH: `${folder}:/usr/bin:/bin` };
    const route53 = async (words: string) =>
      (
        await run(
          [
            join(folder, "aws"),
            "route53",
            "--output=text",
            "--region=us-east-1",
            ...words.split(" "),
          ],
          {
            env,
          },
        )
      ).trim();
    const HOSTED_ZONE_ID = await route53(
      "create-hosted-zone --name=shop.test --caller-reference=1 --query=HostedZone.Id",
    );
    const apply = async (SKEP_ROUTER_IPV4: string, SKEP_ROUTER_IPV6: string, more = {}) => {
      const routers = { SKEP_ROUTER_NODES: "host1", SKEP_ROUTER_IPV4, SKEP_ROUTER_IPV6 };
      await runExample("route53", {
        ...env,
        ...routers,
        HOSTED_ZONE_ID,
        DNS_NAMES: "Shop.test *.shop.test.",
        ...more,
      });
      const query = "ResourceRecordSets[?TTL==`30`].ResourceRecords[].Value";
      return (
        await route53(
          `list-resource-record-sets --hosted-zone-id=${HOSTED_ZONE_ID} --query=${query}`,
        )
      ).split("\t");
    };
    const all = ["192.0.2.1", "192.0.2.2", "2001:db8::1"];
    expect(await apply("192.0.2.1 192.0.2.2", "2001:db8::1")).toEqual([...all, ...all]);
    for (const address of ["192.0.2.2", "192.0.2.3"])
      expect(await apply(address, "")).toEqual([address, address]);
    await expect(apply("192.0.2.1", "", { HOSTED_ZONE_ID: "other" })).rejects.toThrow(
      "NoSuchHostedZone",
    );
    await expect(apply("", "", { SKEP_ROUTER_NODES: "" })).rejects.toThrow("needs the schedule");
  });
});

describeIf("the job for Hetzner Cloud", condaObstacle(JQ), () => {
  test(
    "moves the address only from an unhealthy router, in our imitation of the API",
    LONG,
    async () => {
      const assignments: unknown[] = [];
      const action = { id: 9, status: "success" };
      const responses: Record<string, object> = {
        "GET /floating_ips/7": { floating_ip: { server: 2 } },
        "GET /servers?name=host1": { servers: [{ id: 1 }] },
        "GET /servers?name=host2": { servers: [{ id: 2 }] },
        "GET /servers?name=other": { servers: [] },
        "POST /floating_ips/7/actions/assign": { action },
        "GET /actions/9": { action },
      };
      const server = createServer((request, response) => {
        if (request.method === "POST") void json(request).then((body) => assignments.push(body));
        response
          .writeHead(request.headers.authorization === "Bearer right" ? 200 : 401)
          .end(JSON.stringify(responses[`${request.method!} ${request.url!}`]));
      }).listen(0, "127.0.0.1");
      onTestFinished(() => void server.close());
      await once(server, "listening");
      const HCLOUD_ENDPOINT = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const PATH = `${await provideConda(JQ)}/bin:/usr/bin:/bin`;
      const apply = (SKEP_ROUTER_NODES: string, token = "right") => {
        writeFileSync(join(folder, "hcloud_token"), `${token}\n`);
        return runExample("hetzner", {
          PATH,
          HOME: folder,
          HCLOUD_ENDPOINT,
          FLOATING_IP_ID: "7",
          SKEP_ROUTER_NODES,
        });
      };
      expect(await apply("host1 host2")).toContain("stays with host2");
      await apply("other host1");
      await expect(apply("other")).rejects.toThrow("no server has the name");
      await expect(apply("host1", "wrong")).rejects.toThrow("401");
      expect(assignments).toEqual([{ server: 1 }]);
      action.status = "error";
      await expect(apply("host1")).rejects.toThrow("update.sh");
    },
  );
});
