import { expect, test } from "vitest";

import { parseSettings, resticHasCredentials } from "./settings.js";

const read = (text: string): object => parseSettings(Buffer.from(text), "aws.yaml");

test("has the real addresses as defaults, and leaves out empty values", () => {
  const text = 'join-parameters: /skep/shop/\nbackup-bucket: ""\necr-registries: [a, b]';
  expect(read(text)).toEqual({
    joinParameters: "/skep/shop",
    autoScalingGroups: [],
    ecrRegistries: ["a", "b"],
    metadataEndpoint: "http://169.254.169.254",
  });
});

test.each([
  ["stack: shop", "aws.yaml: join-parameters must be a path such as /skep/shop"],
  ["join-parameters: shop", "aws.yaml: join-parameters must be a path such as /skep/shop"],
  ["join-parameters: [/a, /b]", "aws.yaml:1: join-parameters needs a single value"],
  ["join-parameters: /a\nbucket: b", 'aws.yaml:2: unknown key "bucket"'],
  ["join-parameters: /a\nbackup-bucket: b", "aws.yaml: backup-bucket needs backup-key"],
  ["join-parameters: /a\naws-endpoint: localhost", "aws.yaml:2: aws-endpoint must be an address"],
])("refuses %j", (text, message) => {
  expect(() => read(text)).toThrow(message);
});

test.each([
  ["", true],
  ["metadata-endpoint: http://localhost", false],
  ["metadata-endpoint: http://localhost\nbackup-variables: [AWS_ACCESS_KEY_ID=a]", false],
  [
    "metadata-endpoint: http://localhost\nbackup-variables: [AWS_ACCESS_KEY_ID=a, AWS_SECRET_ACCESS_KEY=b]",
    true,
  ],
])("with %j, restic has credentials: %s", (lines, has) => {
  const settings = parseSettings(Buffer.from(`join-parameters: /a\n${lines}`), "aws.yaml");
  expect(resticHasCredentials(settings)).toBe(has);
});
