/** Random changes of secrets, configs and records, and services that use them, from the same small pools. */
import * as fc from "fast-check";

import type { Change } from "../../manager/store/core/change.js";
import type { ConfigId, SecretId, ServiceId } from "../../shared/model/ids.js";
import {
  idOf,
  sampleConfig,
  sampleRecord,
  sampleRevision,
  sampleSecret,
  sampleService,
} from "./samples.js";

const FILES = ["f1", "f2", "f3"];

const file = fc.constantFrom(...FILES);
/** `F1` is the same name as `f1`. */
const fileName = fc.constantFrom(...FILES, "F1");
const data = fc.constantFrom("YQ==", "Yg==");

const spec = fc.record(
  {
    Name: fileName,
    Labels: fc.dictionary(fc.string(), fc.string(), { maxKeys: 2 }),
    Templating: fc.constant({ Name: "golang" }),
  },
  { requiredKeys: ["Name"] },
);

const expectedVersion = fc
  .option(fc.integer({ min: 0, max: 20 }), { nil: undefined, freq: 1 })
  .map((version) => (version === undefined ? {} : { expectedVersion: version }));

const createFile = fc
  .tuple(file, spec, data, fc.boolean())
  .map(([id, made, bytes, isSecret]): Change =>
    isSecret
      ? { kind: "create-secret", secret: sampleSecret(id, { spec: made, data: bytes }) }
      : { kind: "create-config", config: sampleConfig(id, { spec: made, data: bytes }) },
  );

const updateFile = fc
  .tuple(file, expectedVersion, spec, fc.boolean())
  .map(([id, version, changed, isSecret]): Change =>
    isSecret
      ? { kind: "update-secret", secretId: idOf<SecretId>(id), ...version, spec: changed }
      : { kind: "update-config", configId: idOf<ConfigId>(id), ...version, spec: changed },
  );

const removeFile = fc
  .tuple(file, fc.boolean())
  .map(([id, isSecret]): Change =>
    isSecret
      ? { kind: "remove-secret", secretId: idOf<SecretId>(id) }
      : { kind: "remove-config", configId: idOf<ConfigId>(id) },
  );

/** Nothing checks that they exist: that is the task of the API. */
const useFiles = fc
  .tuple(fc.constantFrom("s1", "s2", "s3"), fc.subarray(FILES), fc.subarray(FILES))
  .map(([name, secrets, configs]): Change => {
    const template = {
      ContainerSpec: {
        Secrets: secrets.map((id) => ({ SecretID: idOf<SecretId>(id), SecretName: id })),
        Configs: configs.map((id) => ({ ConfigID: idOf<ConfigId>(id), ConfigName: id })),
      },
    };
    return {
      kind: "update-service",
      serviceId: idOf<ServiceId>(name),
      frame: sampleService(name).frame,
      revision: 2,
      newRevision: { ...sampleRevision(name, 2), template },
    };
  });

const recordChange = fc
  .tuple(file, fc.string(), data, fc.boolean())
  .map(([key, account, bytes, isPut]): Change => {
    const storedRecord = { ...sampleRecord("acme-order", key, { account }), data: bytes };
    return isPut
      ? { kind: "put-record", storedRecord }
      : { kind: "remove-record", recordId: storedRecord.id };
  });

export const fileChange: fc.Arbitrary<Change> = fc.oneof(
  { weight: 4, arbitrary: createFile },
  { weight: 2, arbitrary: updateFile },
  { weight: 2, arbitrary: removeFile },
  { weight: 1, arbitrary: useFiles },
  { weight: 2, arbitrary: recordChange },
);
