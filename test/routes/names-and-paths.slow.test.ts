/** The names and paths that a real Caddy accepts, and how they reach a task. */
import { expect, test } from "vitest";

import { compareNaturally } from "../../cli/output/human.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { parseAccounts } from "../../manager/features/routes/core/accounts.js";
import type { ServedRoute } from "../../shared/model/route-table.js";
import { describeWithCaddy, served, startCaddy, startTask } from "./real-caddy.js";
import { provideCaddy } from "./router-image.js";

/** Of the password `sesame`. */
const HASH = "$2a$04$0XB9qglXDovoHIAn1m/PbebLKrQS5e15XYRwFjiJT4El.FafUw16e";

async function startSite(texts: string[], more: Partial<ServedRoute> = {}) {
  const caddy = await startCaddy();
  const { port } = await startTask(({ headers, url }, response) =>
    response.end([headers.host, url].join("")),
  );
  await caddy.load({
    routes: texts.map((text) => served(text.replace("PORT", String(port)), more)),
  });
  return caddy.ask;
}

describeWithCaddy("a route", () => {
  test("changes only the prefix with strip, and in a redirect", async () => {
    const ask = await startSite(["a.test/v1.c++:PORT,strip", "a.test/old,redirect=https://b.test"]);
    const paths = `/ /a/?x=1;y=%26&z[]=/../ /q/%2F/q /@a%2fb /caf%C3%A9/a%20b /100%25 /a%3Fb //a// /a/./b /..a//
      /resize/https://img.test/a.png /https%3A%2F%2Fimg.test /v1.c++/old`;
    for (const path of paths.split(/\s+/)) {
      expect((await ask(`http://a.test/V1.c++${path}`)).text).toBe(`a.test${path}`);
      expect((await ask(`http://a.test/old${path}`)).headers.location).toBe(
        `https://b.test${path}`,
      );
    }
  });

  test("strips every spelling of its prefix", async () => {
    const ask = await startSite(["a.test/api:PORT,strip"]);
    for (const path of ["/api", "//api/", "/%61pi", "/x/../api", "/api/../api/", "/api/admin/.."])
      expect((await ask(`http://a.test${path}?a=1`)).text).toBe("a.test/?a=1");
  });

  test("answers to its name in upper case and with a final dot", async () => {
    const ask = await startSite(["Bücher.test.:PORT", "*.a.test:PORT"]);
    expect((await ask("http://XN--bcher-kva.test./")).text).toBe("XN--bcher-kva.test/");
    expect((await ask("http://b.A.test.:80/")).text).toBe("b.A.test:80/");
    const secure = await startSite(["a.test:PORT"], { scheme: "https" });
    expect((await secure("http://a.test./b")).headers.location).toBe("https://a.test/b");
  });

  test("passes on a header with an underscore only before Caddy 2.11.4", async () => {
    const caddy = await startCaddy();
    const { port } = await startTask(({ headers }, response) =>
      response.end(JSON.stringify(headers)),
    );
    await caddy.load({ routes: [served(`a.test:${port}`)] });
    const { text } = await caddy.ask("http://a.test/", {
      headers: { api_key: "1", "api-id": "2" },
    });
    const version = await runProgram([await provideCaddy(), "version"]);
    const isEarlier = compareNaturally(version.replace(/^v/, ""), "2.11.4") < 0;
    const received = JSON.parse(text) as Record<string, string>;
    expect([received["api_key"], received["api-id"]]).toEqual([isEarlier ? "1" : undefined, "2"]);
  });

  test("admits users with any name", async () => {
    const users = ["Jürgen", "Rene\u0301e", "Ann O'Neil", "CORP\\ann", "田中"];
    const accounts = parseAccounts("users", users.map((user) => `${user}:${HASH}\n`).join(""));
    const ask = await startSite(["a.test:PORT"], { accounts });
    for (const user of [...users, "Renée"]) {
      expect((await ask("http://a.test/", { auth: `${user}:sesame` })).status).toBe(200);
      expect((await ask("http://a.test/", { auth: `${user}:wrong` })).status).toBe(401);
    }
  });
});
