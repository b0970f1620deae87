/** A real Caddy with a route that has two ports, of which its task has one. */
import { expect, test } from "vitest";

import { waitFor } from "../setup/wait-for.js";
import { describeWithCaddy, served, startCaddy, startTask } from "./real-caddy.js";

/** Only a reload ends the pause between two attempts, and each attempt is logged. */
function edit(json: string): string {
  const slow = json.replaceAll(/("try_(?:interval|duration)"):"\w+"/g, '$1:"1h"');
  const logging = { logs: { default: { level: "debug" } } };
  return JSON.stringify({ ...(JSON.parse(slow) as object), logging });
}

async function startRouter() {
  const caddy = await startCaddy();
  return {
    ...caddy,
    load: (port: number, ...formerPorts: number[]) =>
      caddy.load({ routes: [served(`shop.test:${port}`, { formerPorts })] }, { edit }),
    post: (body = "") => caddy.ask("http://shop.test/", { method: "POST", body }),
  };
}

describeWithCaddy("a route with a former port", () => {
  test("loses no request in the reload that removes this port", async () => {
    const caddy = await startRouter();
    const [task, former] = [await startTask(), await startTask()];
    await caddy.load(task.port, former.port);
    task.stop();
    former.stop();
    const answer = caddy.post("a");
    // The first pause follows the third attempt.
    await waitFor(() => expect(caddy.log().match(/connection refused/g)).toHaveLength(3));
    await startTask((request, response) => request.pipe(response), task.address, task.port);
    await caddy.load(task.port);
    expect(await answer).toMatchObject({ status: 200, text: "a" });
  });

  test("does not repeat a POST that a task has received", async () => {
    const caddy = await startRouter();
    let received = 0;
    const { port } = await startTask(({ socket }) => {
      received++;
      socket.destroy();
    });
    await caddy.load(port, port);
    expect([(await caddy.post()).status, received]).toEqual([502, 1]);
  });
});
