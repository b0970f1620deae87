/** The `deploy` section of a service. */
import { listOf, struct } from "../core/collections.js";
import { choice, composeOnly, count, forCompose, integer, number, text } from "../core/shape.js";
import { scalar, textOf } from "../core/yaml-tree.js";
import { deviceRequests } from "./options.js";
import { settingKeys } from "./settings.js";
import { cpus, duration, labels, size, texts } from "./values.js";

const UPDATE_FIELDS = {
  parallelism: count,
  delay: duration,
  failure_action: choice("pause", "continue", "rollback"),
  monitor: duration,
  max_failure_ratio: number,
  order: choice("stop-first", "start-first"),
};

const genericResource = struct({
  discrete_resource_spec: struct({ kind: text, value: count }),
});

const condition = choice("none", "on-failure", "any");

/** Compose also takes the words of `restart` here. */
const COMPOSE_CONDITIONS = new Map([
  ["always", "any"],
  ["unless-stopped", "any"],
  ["no", "none"],
]);

const restartCondition: typeof condition = {
  ...condition,
  read(node, reading) {
    const word = COMPOSE_CONDITIONS.get(textOf(node) ?? "");
    return condition.read(typeof word === "string" ? scalar(word, node) : node, reading);
  },
};

export const deploy = struct({
  mode: choice("replicated", "global", "replicated-job", "global-job"),
  replicas: count,
  labels,
  update_config: struct({ ...UPDATE_FIELDS, ...settingKeys("update") }),
  rollback_config: struct(UPDATE_FIELDS),
  resources: struct({
    limits: struct({ cpus, memory: size, pids: integer }),
    reservations: struct({
      cpus,
      memory: size,
      generic_resources: listOf(genericResource),
      devices: composeOnly(deviceRequests),
    }),
  }),
  restart_policy: struct({
    condition: forCompose(restartCondition, condition),
    delay: duration,
    max_attempts: count,
    window: duration,
  }),
  placement: struct({
    constraints: texts,
    preferences: listOf(struct({ spread: text })),
    max_replicas_per_node: count,
  }),
  endpoint_mode: choice("vip", "dnsrr"),
});
