// A single task has started on another host, and the host of its anonymous volume returns.
import { expect, test } from "vitest";

import { FEATURES } from "../../../../../node/features.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { ReleasedProject, web } from "../../../../../test/setup/released-project.js";
import { findProblems } from "../../../../monitoring/problems/core/find-problems.js";
import { ruleInput } from "../../../../monitoring/problems/rule-input.js";
import { anonymousCopies } from "../../../../scheduling/volumes/core/model/anonymous-volumes.js";

const SETTLE_MS = 20_000;

test.each([
  ["data that the lost host had not reported is a problem", "untouched", "written", 1],
  ["an untouched volume is none", "untouched", "untouched", 0],
  ["data that the user has given up is none", "written", "written", 0],
])("%s", async (_, atLoss, atReturn, count) => {
  await using project = await ReleasedProject.start();
  const { swarm } = project;
  const causes = (): string[] =>
    findProblems(
      ruleInput(project.state, { managerStatus: () => undefined }, swarm.clock.wallMs()),
      FEATURES,
    )
      .filter(({ kind }) => kind === "volume.copies")
      .map(({ cause }) => cause);
  await project.deployed(web("db:1", "volumes: [/data]"));
  await swarm.clock.advance(SETTLE_MS);
  const { node, ...volume } = anonymousCopies(project.state.nodes())[0]!;
  const host = nodeHostname(node);
  const found = (state: string) => ({
    AnonymousVolumes: [{ ...volume, Untouched: state === "untouched" }],
  });

  await swarm.report(host, found(atLoss), "down");
  await swarm.clock.advance(SETTLE_MS);
  if (atLoss === "written")
    await project.output(`service relocate --to ${host === "n1" ? "n2" : "n1"} myshop_web`);
  await swarm.clock.advance(SETTLE_MS);
  expect(anonymousCopies(project.state.nodes())).toHaveLength(2);

  await swarm.report(host, found(atReturn), "ready");
  const cause = `Volume ${volume.Name} on ${host} has data that myshop_web.1 wrote to /data`;
  expect(causes()).toEqual(Array(count).fill(expect.stringContaining(cause)));
  await swarm.report(host, { AnonymousVolumes: [] });
  expect(causes()).toEqual([]);
});
