/** An API with shorthands for the requests about one job, whose name is `job`. */
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { ApiFixture } from "./api-fixture.js";

export const JOB = { ReplicatedJob: {} };

/** @param StateFormat the format that the manager reports */
export async function startJobApi(StateFormat = STATE_FORMAT) {
  const api = await ApiFixture.start();
  await api.store.update((tx) => {
    const { description, id: nodeId, status } = tx.view.node(api.managerId)!;
    const Release = { Version: "test", StateFormat };
    tx.apply({ kind: "observe-node", nodeId, status, description: { ...description, Release } });
    tx.apply({ kind: "set-manager", nodeId, manager: { memberId: "1.0", address: "" } });
  });
  const TaskTemplate = { ContainerSpec: { Image: "job:1" } };
  const create = (Labels: object, Mode: object = JOB) =>
    api.post("/services/create", { Name: "job", Labels, Mode, TaskTemplate });
  const update = async (Labels: object, query = "") => {
    const { Spec, Version } = await api.inspect("/services/job");
    return await api.post(`/services/job/update?version=${Version.Index}${query}`, {
      ...Spec,
      Labels,
    });
  };
  const run = (headers = {}) => api.post("/skep/v1/services/job/run", {}, headers);
  return { api, create, update, run, [Symbol.asyncDispose]: () => api[Symbol.asyncDispose]() };
}
