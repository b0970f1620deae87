// What Skep says when services would not find the files that they expect in a directory, in a simulated swarm.
import { describe, expect, test } from "vitest";

import type { Finding } from "../manager/monitoring/problems/core/finding.js";
import { adviceIn, runAdvice } from "./setup/advice.js";
import {
  DATA,
  deploy,
  deployOnN1,
  file,
  findings,
  hosts,
  run,
  skep,
  startProjectForEachTest,
} from "./setup/directory-project.js";

startProjectForEachTest();

const SHARED = `${DATA}, x-directories: { shared: [/srv/app] }`;
const SPLIT = "have different files in /srv/app";

function splits(): Finding[] {
  return findings().filter(({ kind }) => kind === "volume.copies");
}

function placed(placement: string, replicas = 1): string {
  return `${DATA}, deploy: { replicas: ${replicas}, placement: { ${placement} } }`;
}

describe("a deployment warns if services disagree on a directory", () => {
  test.each([SHARED, `${DATA}, x-directories: { stay: false }`])("with %s", async (web) => {
    expect(await deploy(file({ web, worker: DATA }))).toContain(
      "myshop_web may run on any host because of its x-directories, but myshop_worker stays with /srv/app",
    );
  });

  test("but not if all of them gain the declaration, or if it covers only a part", async () => {
    await deploy(file({ web: DATA, worker: DATA }));
    expect(await deploy(file({ web: SHARED, worker: SHARED }))).not.toContain("/srv/app");
    const parent = 'volumes: ["/srv:/srv"]';
    expect(await deploy(file({ web: SHARED, worker: parent }))).not.toContain("on any host");
  });
});

describe("services that should share a directory, and are tied to different hosts", () => {
  const compose = (web: string, version = 1): string => {
    const after = "depends_on: { migrate: { condition: service_completed_successfully } }";
    const servers = file({ web, worker: `${DATA}, ${after}` }, version);
    return `${servers}  migrate: { image: once, ${DATA} }\n`;
  };

  /** @returns the output of the rollback that ties web to n2, while the others stay on n1 */
  async function split(): Promise<string> {
    await deployOnN1(compose(DATA));
    await deploy(compose(SHARED, 2));
    await run("node update --availability pause manager1");
    await run("node drain n1");
    await run("node update --availability active n1");
    const output = await run("rollback -p myshop 1");
    expect([hosts(), hosts("worker")]).toEqual([["n2"], ["n1"]]);
    return output;
  }

  test.each(["n1", "n2"])("are a problem, until its remedy takes them to %s", async (host) => {
    expect((await split()).split(SPLIT)).toHaveLength(2);
    expect(splits()).toMatchObject([
      {
        cause: `The tasks of myshop_migrate, myshop_web, myshop_worker on n1, n2 ${SPLIT}`,
        stacks: ["myshop"],
      },
    ]);
    await runAdvice(splits()[0]!.remedy, `service relocate --to ${host}`, skep);
    expect([hosts(), hosts("worker"), splits()]).toEqual([[host], [host], []]);
    expect(await deploy(compose(DATA, 3))).not.toContain(SPLIT);
  });

  test("get a warning from every plan and deployment", async () => {
    await split();
    expect(await deploy(compose(DATA), "--plan")).toContain(SPLIT);
    expect((await deploy(compose(DATA, 3))).split(SPLIT)).toHaveLength(2);
    expect(await run("service update --plan --force myshop_worker")).toContain(SPLIT);
  });

  test("are advised only a host that their constraints allow", async () => {
    await deployOnN1(file({ web: DATA }));
    await deploy(file({ web: DATA, worker: placed("constraints: [node.hostname==n2]") }));
    expect(adviceIn(splits()[0]!.remedy).map(({ line }) => line)).toEqual([
      "service relocate --to n2 myshop_web",
    ]);
  });

  test.each([
    ["replicas with a directory each", placed("max_replicas_per_node: 1", 2), DATA],
    [
      "constraints that exclude each other",
      placed("constraints: [node.hostname==n1]"),
      placed("constraints: [node.hostname==n2]"),
    ],
  ])("do not include %s", async (_, web, worker) => {
    const warnings = await deploy(file({ web, worker }));
    expect(new Set([...hosts(), ...hosts("worker")]).size).toBe(2);
    expect(splits()).toEqual([]);
    expect(warnings + (await deploy(file({ web, worker }, 2)))).not.toContain(SPLIT);
  });
});

test("a relocation says which services still wrote, and that the files must be there", async () => {
  const reader = 'volumes: ["/srv/app:/data:ro"]';
  await deployOnN1(file({ web: DATA, worker: DATA, reader }));
  await run("service scale -d myshop_web=0");
  const { stderr } = await skep("service relocate --to n2 myshop_web myshop_worker myshop_reader");
  expect(stderr.trim().split("\n")).toEqual([
    "Skep copies no files, so /srv/app must be on n2 already. A task cannot start without its directory.",
    "myshop_worker was still running on n1. What it has written to /srv/app since you copied the files stays there, and is missing on n2.",
  ]);
});

test("a deployment warns of a declaration that has no effect", async () => {
  const mistyped = `${DATA}, x-directories: { shared: [/srv/ap, /srv/app/media, /srv/] }`;
  const warnings = await deploy(`${file({ web: mistyped })}x-directories: { shared: [/srv/app] }`);
  expect.soft(warnings).toContain("x-directories is ignored: write services.NAME.x-directories");
  expect(warnings.match(/(?<=myshop_web: the shared directory )\S+/g)).toEqual([
    "/srv/ap",
    "/srv/app/media",
  ]);
});

test.each(["deploy", "service ps"])("`%s` advises to activate a drained host", async (command) => {
  await deployOnN1(file({ web: DATA }));
  await run("node drain n1");
  const text =
    command === "deploy"
      ? await deploy(file({ web: DATA }, 2))
      : await run("service ps --no-trunc myshop_web");
  await runAdvice(text, "node update", skep);
  expect(hosts()).toEqual(["n1"]);
});
