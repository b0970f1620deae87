import { describe, expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import { LivenessWorld } from "../../../../test/liveness-world.js";

const AWAY = { kind: "away", reason: "no such file" } as const;
const ANSWERS = { kind: "answers" } as const;

/** One node that has been connected for ten seconds. */
function world(): LivenessWorld {
  const made = new LivenessWorld();
  made.connect("a");
  made.run(10_000).log.length = 0;
  return made;
}

describe("an unavailable engine", () => {
  test("disconnects its node at once and marks it down after ten seconds", () => {
    const one = world();
    one.engine("a", AWAY);
    one.run(1_000);
    expect(one.status("a")).toEqual({
      state: "disconnected",
      message: "the engine does not answer: no such file",
    });
    one.run(20_000);
    expect(one.log).toEqual(["10.1 a disconnected", "20.0 a down"]);
    expect(one.status("a")?.message).toBe("the engine has not answered for 10 s: no such file");
  });

  test("does not mark the node down if it returns in time", () => {
    const one = world();
    one.engine("a", AWAY);
    one.run(9_000).engine("a", ANSWERS);
    expect(one.run(60_000).log).toEqual(["10.1 a disconnected", "19.1 a ready"]);
  });

  test("with a changing error message keeps its timeout and status", () => {
    const one = world();
    for (let second = 0; second < 12; second++) {
      one.engine("a", { kind: "away", reason: `excuse ${second}` });
      one.run(1_000);
    }
    expect(one.log).toEqual(["10.1 a disconnected", "20.0 a down"]);
  });

  test("does not end the session: the node is ready when the engine returns", () => {
    const one = world();
    one.engine("a", AWAY);
    one.run(15_000);
    expect(one.liveness.isLost("a" as NodeId)).toBe(false);
    one.engine("a", ANSWERS);
    expect(one.run(1_000).log.at(-1)).toBe("25.1 a ready");
  });

  test("that flaps must stay available longer each time", () => {
    const one = world();
    const waits: string[] = [];
    for (let loss = 0; loss < 4; loss++) {
      one.engine("a", AWAY);
      one.run(12_000).engine("a", ANSWERS);
      one.run(100);
      waits.push(one.status("a")?.message ?? "");
      one.run(10_000);
      expect(one.status("a")?.state).toBe("ready");
    }
    expect(waits).toEqual([
      "",
      "flapping, down 2 times within minutes: ready after 1 s without a failure",
      "flapping, down 3 times within minutes: ready after 2 s without a failure",
      "flapping, down 4 times within minutes: ready after 4 s without a failure",
    ]);
  });

  test("does not hide a silent node or a stopped daemon", () => {
    const silent = world();
    silent.engine("a", AWAY);
    silent.mute("a");
    expect(silent.run(20_000).log).toEqual(["10.1 a disconnected", "13.0 a down"]);
    expect(silent.status("a")?.message).toBe("heartbeat failure");

    const ended = world();
    ended.engine("a", AWAY);
    ended.run(1_000).close("a");
    expect(ended.run(60_000).log).toEqual(["10.1 a disconnected", "41.0 a down"]);
  });
});

describe("an agent that connects without its engine", () => {
  test("is not ready, and the engine's timeout starts", () => {
    const one = new LivenessWorld();
    one.expect("a", "unknown");
    one.engine("a", AWAY);
    one.connect("a");
    expect(one.run(30_000).log).toEqual(["0.0 a disconnected", "10.0 a down"]);
  });

  test("does not restart the engine's timeout when its daemon restarts", () => {
    const one = world();
    one.engine("a", AWAY);
    one.run(6_000).close("a");
    one.run(500).connect("a");
    expect(one.run(30_000).log).toEqual([
      "10.1 a disconnected",
      "16.5 a disconnected",
      "20.0 a down",
    ]);
  });

  test("does not make a down node ready", () => {
    const one = new LivenessWorld();
    one.expect("a", "down");
    one.engine("a", AWAY);
    one.connect("a");
    expect(one.run(30_000).log).toEqual(["0.0 a down"]);
    one.engine("a", ANSWERS);
    expect(one.run(1_000).log.at(-1)).toBe("30.1 a ready");
  });
});
