import { expect, test } from "vitest";

import { findDifferences } from "../../shared/differences.js";
import { type PlannedDeployment, stackPlanSummary } from "./plan-stack.js";

function rebuilt(Name: string, Env: string[] = []) {
  const spec = (digit: string, more = {}) => ({
    TaskTemplate: {
      ContainerSpec: {
        Image: `skep.internal/app:latest@sha256:${digit.repeat(64)}`,
        Env: [],
        ...more,
      },
    },
  });
  return {
    Do: "update",
    Changes: [],
    Differences: findDifferences(spec("1"), spec("2", { Env })),
    Plan: { Name },
  };
}

test("the services that only get new builds share one line", () => {
  const Services = [rebuilt("web"), rebuilt("worker"), rebuilt("api", ["DEBUG=1"])];
  const planned = {
    wanted: {},
    orphans: [],
    newVolumes: [],
    recipeLines: [],
    plan: { Services, Secrets: [], Configs: [], Remove: [], RouteMoves: [] },
  };
  const summary = stackPlanSummary(planned as unknown as PlannedDeployment, "hidden");
  expect(summary.match(/update .*/g)).toEqual([
    "update service api",
    "update services web, worker to their new images",
  ]);
});
