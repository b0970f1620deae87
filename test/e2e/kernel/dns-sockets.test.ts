/** The program that opens the DNS server's sockets in a task's namespace loses no query. */
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { expect, onTestFinished, test } from "vitest";

import { DNS_SERVER } from "../../../deploy/lab/built-programs.js";
import { PATH } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";
import { WAIT_TIMEOUT_MS } from "../eventually.js";

const OPENER = join(dirname(DNS_SERVER), "open-sockets-main.js");
/** Receives a query, has the sockets opened once more, and only then answers. */
const SERVER = `
  const { once } = events;
  const open = async () => {
    const sockets = {};
    const request = JSON.stringify({ addresses: ["127.0.0.1"], gateways: [] });
    const opener = child_process.fork(process.argv[1], [request], { execArgv: [] });
    await once(opener.on("message", (protocol, socket) => (sockets[protocol] = socket)), "close");
    return sockets.udp;
  };
  open().then(async (server) => {
    const client = dgram.createSocket("udp4");
    client.send("query", 53, "127.0.0.11");
    const [, { address, port }] = await once(server, "message");
    await open();
    server.send("answer", port, address);
    const [, from] = await once(client, "message");
    console.log(from.address + ":" + from.port);
    process.exit();
  });`;

describeWithLab("the DNS sockets of a task", () => {
  test("belong to the server alone, and answers on their way come from the address asked", async () => {
    const folder = mkdtempSync(join(tmpdir(), "skep-dns-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    // The opener runs it last, while queries already arrive.
    const listOwners = `ss -Hlnutp | sed "s/pid=$PPID,/opener/" > ${folder}/owners`;
    const nameCaller = `cat /proc/$PPID/cmdline > ${folder}/caller`;
    writeFileSync(
      join(folder, "conntrack"),
      `#!/bin/sh\n${listOwners}\n${nameCaller}\nPATH="${PATH}" exec conntrack "$@"\n`,
      { mode: 0o755 },
    );
    const inNamespace = ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
    const { stdout } = await promisify(execFile)(
      "unshare",
      [...inNamespace, process.execPath, "-e", SERVER, OPENER],
      {
        env: { PATH: `${folder}:${PATH}` },
        timeout: WAIT_TIMEOUT_MS,
      },
    );
    expect(stdout).toBe("127.0.0.11:53\n");
    expect(readFileSync(join(folder, "caller"), "utf8")).toContain(OPENER);
    const owners = readFileSync(join(folder, "owners"), "utf8");
    expect(owners).toContain("pid=");
    expect(owners).not.toContain("opener");
  });
});
