/** A task whose variable `URL` has a secret, for the tests of both engines. */
import type { ServiceId, TaskId } from "../shared/model/ids.js";
import type { TaskRun } from "../worker/engine/engine.js";
import { sampleSecret } from "./store/samples.js";

/** The command succeeds if its variable has the secret `hunter2`, which the command itself does not contain. */
export const HAS_VARIABLE = ["sh", "-c", '[ "$URL" = "u:hunter$((1 + 1))@db" ]'];

export function taskWithSecretVariable(taskId: TaskId, command = HAS_VARIABLE): TaskRun {
  const secret = sampleSecret("password");
  const serviceId = "service" as ServiceId;
  const ContainerSpec = {
    Image: "skep/busybox:1",
    Command: command,
    Env: ["A=1", 'URL=u:{{secret "pw"}}@db'],
    Secrets: [{ SecretID: secret.id, SecretName: "pw", File: { Name: "pw", Mode: 0o444 } }],
  };
  const template = { ContainerSpec };
  return {
    taskId,
    serviceId,
    slot: 1,
    hostPorts: [],
    template: { serviceId, revision: 1, serviceName: "web", serviceLabels: {}, template },
    dependencies: { secrets: [secret], configs: [] },
  };
}
