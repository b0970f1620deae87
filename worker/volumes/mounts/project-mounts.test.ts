import { expect, onTestFinished, test } from "vitest";

import { withOptionLabels } from "../../../shared/model/container-options.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { ONE_OFF_LABEL } from "../../../shared/model/one-off.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ProjectFolder } from "../../../test/project-folder.js";
import type { ProvidedTask, VolumeProvider } from "../../engine/docker/volume-provider.js";
import type { VolumeEngine } from "../volume-engine.js";
import { ProjectMounts } from "./project-mounts.js";

const NEVER = new AbortController().signal;
const NO_POOL: VolumeProvider = {
  beforeCreate: (_task, config) => Promise.resolve(config),
  beforeStart: () => Promise.resolve(),
};

test.each([
  ["a service's task", {}, [expect.stringMatching(/^[\da-f]{64} a\.conf$/), "shipped"]],
  ["a one-off task", { [ONE_OFF_LABEL]: "shop_web" }, ["-"]],
])("only a service's task changes the settings of its volume: %s", async (_, labels, wanted) => {
  const folder = new ProjectFolder({ shipped: "a" });
  onTestFinished(() => folder[Symbol.dispose]());
  let command: string[] = [];
  const createHelper: VolumeEngine["createHelper"] = ({ Cmd = [] }) => {
    command = Cmd;
    return Promise.reject(new Error("no engine"));
  };
  const engine = { createHelper } as VolumeEngine;
  const mounts = new ProjectMounts({ pool: NO_POOL, engine, logger: silentLogger });
  const Labels = withOptionLabels(labels, { settings: ["/conf", "/conf/a.conf"] });
  const ContainerSpec = { Labels, Secrets: [{ File: { Name: "/conf/a.conf" } }] };
  const taskId = "t1" as TaskId;
  const task = { taskId, template: { template: { ContainerSpec } } } as ProvidedTask;
  const Mounts = [
    { Type: "volume", Source: "shop_conf", Target: "/conf" },
    { Type: "bind", Source: `${folder.path}/shipped`, Target: "/conf/a.conf" },
  ];
  await mounts.beforeCreate(task, { HostConfig: { Mounts } }, NEVER);
  await expect(mounts.beforeStart(taskId, "c1", NEVER)).rejects.toThrow("no engine");
  expect(command.slice(command.indexOf("directory") + 1)).toEqual(wanted);
});
