/** Generic resources of a host, and the environment variables that its tasks get. */
import { describe, expect, test } from "vitest";

import { genericShares } from "../../shared/model/generic-resources.js";
import { genericEnvironment } from "../../worker/engine/core/generic-environment.js";
import { parseGenericResources } from "./generic-resources.js";

describe("--generic-resource", () => {
  test.each<[string[], string[]]>([
    [[], []],
    [["ssd=4"], ["DOCKER_RESOURCE_SSD=4"]],
    [["gpu=UUID1", "gpu=UUID2"], ["DOCKER_RESOURCE_GPU=UUID1,UUID2"]],
    [
      ["ssd=4", "NVIDIA-gpu=a=b"],
      ["DOCKER_RESOURCE_NVIDIA-GPU=a=b", "DOCKER_RESOURCE_SSD=4"],
    ],
    [["gpu=A,gpu=B, ssd=1"], ["DOCKER_RESOURCE_GPU=A,B", "DOCKER_RESOURCE_SSD=1"]],
  ])("%j", (input, environment) => {
    const shares = genericShares(parseGenericResources(input));
    expect(genericEnvironment(shares)).toEqual(environment);
  });

  test.each<[string[], string]>([
    [["gpu"], 'invalid generic resource "gpu": expected KIND=NAME or KIND=NUMBER'],
    [["gpu="], 'invalid generic resource "gpu=": expected KIND=NAME or KIND=NUMBER'],
    [["=A"], 'invalid generic resource "=A": expected KIND=NAME or KIND=NUMBER'],
    [["gpu=a b"], 'invalid generic resource "gpu=a b": expected KIND=NAME or KIND=NUMBER'],
    [["gpu=-1"], 'invalid generic resource "gpu=-1": the number is out of range'],
    [["gpu=99999999999999999999"], "the number is out of range"],
    [["gpu=1", "gpu=2"], 'generic resource "gpu" has two counts'],
    [["gpu=A", "gpu=A"], 'generic resource "gpu=A" is listed twice'],
    [["gpu=A", "gpu=1"], 'mixed discrete and named resources in expression "gpu"'],
    [["gpu=1,gpu=A"], 'mixed discrete and named resources in expression "gpu"'],
  ])("%j is refused", (input, message) => {
    expect(() => parseGenericResources(input)).toThrow(message);
  });
});
