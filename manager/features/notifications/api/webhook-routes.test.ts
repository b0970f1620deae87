import type { ServerResponse } from "node:http";

import { afterEach, beforeEach, expect, test } from "vitest";

import { callApi } from "../../../../test/setup/api-client.js";
import { ApiFixture } from "../../../../test/setup/api-fixture.js";
import { closedAddress } from "../../../../test/setup/closed-address.js";
import { revealed } from "../../../../test/setup/revealed.js";
import { ADD_OLD_MANAGER } from "../../../../test/store/old-manager.js";
import { createNode } from "../../../../test/store/samples.js";
import { change } from "../../../../test/store/writes.js";
import { TOKEN, WebhookReceiver } from "../../../../test/webhook-receiver.js";
import { listRecords } from "../../../store/records/core/read-records.js";

const PATH = "/skep/v1/webhooks";

let api: ApiFixture;
let receiver: WebhookReceiver;
beforeEach(async () => {
  [api, receiver] = await Promise.all([ApiFixture.start(), WebhookReceiver.start()]);
});
afterEach(async () => {
  receiver[Symbol.dispose]();
  await api[Symbol.asyncDispose]();
});

async function create(fields: object = {}): Promise<string> {
  const { status, text } = await api.post(PATH, { Name: "ops", URL: receiver.url, ...fields });
  return status === 201 ? "created" : text;
}

async function sendTest(): Promise<unknown> {
  return (await api.post(`${PATH}/ops/test`, {})).json;
}

test.each([
  ["a record", []],
  ["a secret, for a manager of release 0.3.0", [ADD_OLD_MANAGER]],
])(
  "a webhook is created, tested and removed as %s, and nothing shows its URL",
  async (_, changes) => {
    await change(api.store, ...changes);
    const URL = receiver.url.replace("//", "//me:p%40ss@");
    expect(await create({ URL, Events: ["job.failed", "node.down"] })).toBe("created");
    expect(await create({ Name: "OPS" })).toContain("webhook OPS already exists");
    const LastResult = await sendTest();
    expect(LastResult).toMatchObject({ State: "delivered", Message: "status 200" });
    expect(receiver.messages).toEqual(["This is a test from Skep"]);
    expect(receiver.headers.authorization).toBe(`Basic ${btoa("me:p@ss")}`);
    expect((await api.get(PATH)).json).toEqual([
      { Name: "ops", Type: "json", Events: ["node.down", "job.failed"], LastResult },
    ]);

    const secrets = await api.get("/secrets");
    const shown = JSON.stringify([secrets.text, api.store.audit(), api.events.past()]);
    expect(revealed(shown, TOKEN, "127.0.0.1")).toEqual([]);
    expect(revealed(await api.readEverything(), TOKEN)).toEqual([]);

    const remove = () => callApi(api.socketPath, { method: "DELETE", path: `${PATH}/ops` });
    expect((await remove()).status).toBe(204);
    expect((await remove()).text).toContain("webhook ops not found");
    expect(
      api.store.audit().map((one) => `${one.action} ${one.objectType} ${one.objectName}`),
    ).toEqual(["create webhook ops", "test webhook ops", "remove webhook ops"]);
  },
);

test("a webhook of Teams is stored with a type that release 0.5.0 knows", async () => {
  const URL = "https://prod-1.westus.logic.azure.com/workflows/a";
  expect(await create({ URL })).toBe("created");
  expect((await api.get(PATH)).json).toMatchObject([{ Type: "teams" }]);
  expect(listRecords(api.store.committed, "webhook")).toMatchObject([{ facts: { type: "chat" } }]);
});

test("invalid requests are refused with their cause, and without the URL", async () => {
  for (const [fields, problem] of [
    [{ Name: receiver.url }, "the name of a webhook"],
    [{ Name: "a".repeat(41) }, "the name of a webhook"],
    [{ URL: `ftp://127.0.0.1/${TOKEN}` }, "must begin with https://"],
    [{ URL: `http://127.0.0.1:99999/${TOKEN}` }, "no valid host or port"],
    [{ URL: `${receiver.url}\n${receiver.url}` }, "a line break"],
    [{ URL: `http://me:100%@127.0.0.1/${TOKEN}` }, "%25"],
    [{ URL: receiver.url.padEnd(4_097, "a") }, "more than 4096"],
    [{ URL: [receiver.url] }, "must be JSON"],
    [{ Type: "irc" }, "one of json, chat, discord"],
    [{ Events: ["node.down", "rain"] }, "one of node.down, node.up"],
  ] as const) {
    const answer = await create(fields);
    expect(answer).toContain(problem);
    expect(revealed(answer, TOKEN)).toEqual([]);
  }
  for (let i = 0; i < 20; i++) expect(await create({ Name: `w${i}` })).toBe("created");
  expect(await create()).toContain("at most 20 webhooks");
});

test("no webhook is stored while a manager would not protect its secret", async () => {
  await change(api.store, createNode("old", { manager: { memberId: "2.0", address: "" } }));
  expect(await create()).toContain("needs a newer release");
});

test.each<[string, (response: ServerResponse) => unknown, string]>([
  [
    "redirects",
    (response) => response.writeHead(307, { location: receiver.url }).end(),
    "status 307: redirects are not followed",
  ],
  ["never ends its response", (response) => response.write("x".repeat(2 ** 22)), "status 200"],
  [
    "sends huge headers",
    (response) => response.writeHead(200, { a: "x".repeat(2 ** 20) }).end(),
    "the request failed (HPE_HEADER_OVERFLOW)",
  ],
  ["hangs up", (response) => response.destroy(), "the receiver closed the connection (ECONNRESET)"],
  ["quotes the URL", (response) => response.writeHead(404, TOKEN).end(TOKEN), "status 404"],
])("a receiver that %s", async (_, respond, Message) => {
  receiver.respond = respond;
  await create();
  expect(await sendTest()).toMatchObject({ Message });
  expect(receiver.bodies).toHaveLength(1);
});

test("a failed connection does not name the host", async () => {
  await create({ URL: `https://${await closedAddress()}/${TOKEN}` });
  const Message = "the connection was refused (ECONNREFUSED)";
  expect(await sendTest()).toMatchObject({ State: "failed", Message });
});
