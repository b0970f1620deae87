/** The API over TCP, with certificates that it has issued itself. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect as connectWithTls, createSecureContext, type TLSSocket } from "node:tls";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { createCertificateRequest } from "../../shared/certificate-request.js";
import type {
  ClientRole,
  IssuedClientCertificate,
} from "../../shared/docker-api/client-certificate.js";
import type { NodeId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { callApi } from "../../test/setup/api-client.js";
import { ApiFixture } from "../../test/setup/api-fixture.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import { byTier } from "../../test/setup/tier.js";
import { createAuthority, issueCertificate } from "../certificates/ca/authority.js";
import { RemoteListener } from "./remote-listener.js";

let api: ApiFixture;
let listener: RemoteListener;

beforeAll(async () => {
  api = await ApiFixture.start();
  listener = await RemoteListener.listen(
    { host: "127.0.0.1", port: 0 },
    {
      api: api.server,
      manager: () => ({ store: api.store, readIndex: () => Promise.resolve() }),
      names: () => ["127.0.0.1", "localhost"],
      clock: patientClock,
      logger: silentLogger,
    },
  );
});
afterAll(async () => {
  await listener.close();
  await api[Symbol.asyncDispose]();
});

interface Credentials {
  readonly id: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

async function issue(name: string, role: ClientRole): Promise<Credentials> {
  const { csrPem, keyPem } = await createCertificateRequest();
  const body = { Name: name, Role: role, CSR: csrPem };
  const answer = await api.post("/skep/v1/client-certs", body);
  expect([answer.status, answer.text]).toEqual([201, expect.any(String)]);
  const { CA, Certificate, ID } = answer.json as IssuedClientCertificate;
  return { id: ID, ca: CA, cert: Certificate, key: keyPem };
}

async function call(
  agent: Agent,
  path: string,
  method = "GET",
): Promise<{ readonly status: number; readonly body: string; readonly socket: TLSSocket }> {
  const sent = request({ host: "127.0.0.1", port: listener.port, agent, path, method }).end();
  const [answer] = (await once(sent, "response")) as [IncomingMessage];
  const socket = answer.socket as TLSSocket;
  return { status: answer.statusCode ?? 0, body: await text(answer), socket };
}

test("a certificate opens what its role may do, at a manager that proves its name", async () => {
  const agent = new Agent(await issue("alice", "viewer"));
  expect(await call(agent, "/services")).toMatchObject({ status: 200, body: "[]" });
  expect((await call(agent, "/services/x", "DELETE")).body).toBe(
    '{"message":"DELETE /services/x needs the role operator: the certificate of alice has the role viewer"}\n',
  );
  const strict = new Agent({ ...(await issue("bob", "viewer")), servername: "elsewhere.test" });
  await expect(call(strict, "/services")).rejects.toThrow(/altnames/);
});

test("without a certificate, the answer says how to get one", async () => {
  const { ca } = await issue("carol", "viewer");
  expect(await call(new Agent({ ca }), "/services")).toMatchObject({
    status: 401,
    body: expect.stringContaining("skep client-cert NAME"),
  });
});

test.each(["worker", "manager"] as const)(
  "the certificate of a %s opens no route",
  async (role) => {
    const own = api.store.committed.cluster()!;
    const ca = own.authority.certificatePem;
    for (const authority of [own.authority, await createAuthority(own.id, Date.now())]) {
      const { csrPem, keyPem: key } = await createCertificateRequest();
      const subject = { nodeId: "node" as NodeId, role, clusterId: own.id };
      const validity = { nowWallMs: Date.now(), lifeMs: 3_600_000 };
      const cert = await issueCertificate(authority, csrPem, { subject, ...validity });
      const agent = new Agent({
        secureContext: createSecureContext({ ca, cert, key }),
        keepAlive: true,
      });
      onTestFinished(() => agent.destroy());
      const { routeNames } = api.server;
      expect(routeNames.length).toBeGreaterThan(50);
      const ofOther = byTier({ gate: routeNames.slice(0, 3), release: routeNames });
      for (const route of authority === own.authority ? routeNames : ofOther) {
        const [method, path = ""] = route.split(" ");
        expect([route, (await call(agent, path, method)).status]).toEqual([route, 401]);
      }
    }
  },
);

test("a revoked certificate ends open connections, and opens nothing more", async () => {
  const credentials = await issue("dave", "admin");
  const agent = new Agent({ ...credentials, keepAlive: true });
  const { socket } = await call(agent, "/services");
  const closed = once(socket, "close");
  const path = `/skep/v1/client-certs/${credentials.id}`;
  expect(await callApi(api.socketPath, { method: "DELETE", path })).toMatchObject({
    status: 200,
    json: { Revoked: [credentials.id] },
  });
  await closed;
  expect(await call(new Agent(credentials), "/services")).toMatchObject({
    status: 401,
    body: expect.stringContaining("revoked"),
  });
  const listed = (await api.get("/skep/v1/client-certs")).json as { Name: string }[];
  expect(listed.find(({ Name }) => Name === "dave")).toMatchObject({
    Role: "admin",
    RevokedAt: expect.any(String),
  });
});

test("a client may end its half of an attached stream first", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skep-remote-"));
  const engineSocket = join(folder, "engine.sock");
  const engine = createServer((_request, response) => {
    response.setHeader("Api-Version", "1.41").end("OK");
  });
  // Answers when the input has ended, as `docker run -i sort` does.
  engine.on("upgrade", (_request, socket: Socket) => {
    socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
    let input = "";
    socket.on("data", (chunk: Buffer) => (input += chunk.toString()));
    socket.on("end", () => socket.end(`read ${input}`));
  });
  Object.assign(engine, { httpAllowHalfOpen: true });
  await new Promise<void>((resolve) => engine.listen(engineSocket, resolve));
  api.engineSocket = engineSocket;
  const { ca, cert, key } = await issue("erin", "admin");
  const address = { host: "127.0.0.1", port: listener.port };
  const options = { ...address, ca, cert, key, allowHalfOpen: true };
  const client = connectWithTls(options);
  client.write(
    "POST /containers/x/attach HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n",
  );
  const [head] = (await once(client, "data")) as [Buffer];
  expect(head.toString()).toContain("101 UPGRADED");
  client.end("3 1 2");
  expect(await text(client)).toContain("read 3 1 2");
  api.engineSocket = undefined;
  engine.close();
  rmSync(folder, { recursive: true });
});

test("no request is answered without TLS", async () => {
  const socket = connect(listener.port, "127.0.0.1");
  await once(socket, "connect");
  socket.end("GET /_ping HTTP/1.1\r\nHost: x\r\n\r\n");
  expect(await text(socket).catch(() => "")).not.toContain("HTTP/1.1");
});
