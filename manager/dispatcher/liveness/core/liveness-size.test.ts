import { expect, test } from "vitest";

import { NS_PER_MS } from "../../../../shared/core/time.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { livenessLimits } from "../../../../shared/model/liveness-limits.js";
import { heartbeatPeriodMs } from "./heartbeat-period.js";
import { Liveness } from "./liveness.js";
import type { Verdict } from "./witnesses.js";

const NODES = Array.from({ length: 1_000 }, (_, at) => `n${at}` as NodeId);
const [SILENT, ...OTHERS] = NODES as [NodeId, ...NodeId[]];

test.each<[string, Verdict, number | undefined, number]>([
  ["no witness reaches its host", "unreachable", undefined, 1_900],
  ["only its daemon hangs", "host-only", undefined, 7_500],
  ["a user has raised the limit", "unreachable", 20_000, 20_000],
  ["the raised limit is below that of the size", "unreachable", 5_000, 7_500],
])(
  "among a thousand nodes, a silent one is down in time if %s",
  (_what, verdict, limitMs, downAtMs) => {
    const limits = livenessLimits(
      limitMs === undefined ? {} : { SilenceLimit: limitMs * NS_PER_MS },
    );
    const liveness = new Liveness(0, () => limits);
    const host = {
      periodMs: heartbeatPeriodMs(NODES.length, undefined),
      engineReported: { kind: "answers" },
    } as const;
    for (const id of NODES) liveness.sessionStarted(id, host, 0);
    let nowMs = 0;
    while (liveness.statusOf(SILENT)?.state !== "down" && nowMs < 60_000) {
      nowMs += 100;
      for (const id of OTHERS) liveness.messageReceived(id, nowMs);
      liveness.check(nowMs, "fresh");
      for (const id of liveness.suspects) liveness.probed(id, verdict, nowMs);
    }
    expect(nowMs).toBe(downAtMs);
  },
);
