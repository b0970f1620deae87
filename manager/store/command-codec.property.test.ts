import * as fc from "fast-check";
import { expect, test } from "vitest";

import type { WireObject } from "../../shared/rpc/object-codec.js";
import { untypedMessage } from "../../shared/rpc/protos.js";
import { byTier } from "../../test/setup/tier.js";
import { arbitraryChange, arbitraryCommand } from "../../test/store/arbitrary-changes.js";
import { commandOf } from "../../test/store/samples.js";
import { decodeCommand, encodeCommand } from "./command-codec.js";
import { changeConverter } from "./state-codec.js";

const RUNS = { numRuns: byTier({ gate: 20, release: 100 }) };

test("changes encoded directly read as those that protobufjs encodes", async () => {
  const type = untypedMessage<WireObject>("skep.state.v1.Change");
  await fc.assert(
    fc.property(arbitraryChange, (change) => {
      // JSON escapes lone surrogates, and each encoder replaces them in its own way elsewhere.
      fc.pre(!/\\ud[89a-f]/.test(JSON.stringify(change)));
      const read = decodeCommand(encodeCommand(commandOf([change]))).changes[0];
      const encoded = type.encode(changeConverter.toMessage(change));
      expect(read).toStrictEqual(changeConverter.fromMessage(type.decode(encoded)));
    }),
    { numRuns: byTier({ gate: 200, release: 1_000 }) },
  );
});

test("what was read once reads the same for ever", async () => {
  await fc.assert(
    fc.property(arbitraryCommand, (command) => {
      const read = decodeCommand(encodeCommand(command));
      const again = encodeCommand(read);
      expect(decodeCommand(again)).toStrictEqual(read);
      expect(encodeCommand(decodeCommand(again))).toStrictEqual(again);
    }),
    { numRuns: byTier({ gate: 200, release: 1_000 }) },
  );
});

test("the bytes read the same wherever they lie", async () => {
  await fc.assert(
    fc.property(arbitraryCommand, fc.nat(9), (command, offset) => {
      const bytes = encodeCommand(command);
      const elsewhere = new Uint8Array(offset + bytes.length);
      elsewhere.set(bytes, offset);
      expect(decodeCommand(elsewhere.subarray(offset))).toStrictEqual(decodeCommand(bytes));
    }),
    RUNS,
  );
});
