import { describe, expect, test } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { RouterPorts } from "./router-ports.js";

const LISTENERS = "LISTEN 0 4096 *:80 *:*\nLISTEN 0 4096 *:443 *:*\n";

/** As `ss` prints them, without the fields that play no part. */
function established(fields: string, unreadBytes = 0): string {
  return `ESTAB ${unreadBytes} 0 10.0.0.1:443 10.0.0.9:35226 timer:(keepalive,14sec,0)\n\t rto:204 ${fields}\n`;
}

function halfOpen(repeats: number): string {
  return `SYN-RECV 0 0 10.0.0.1:443 10.0.0.9:35072 timer:(on,376ms,${repeats})\n\t  \n`;
}

const BUSY = established("data_segs_out:50 data_segs_in:50 lastsnd:80 lastrcv:84");

function host(connections = "") {
  const clock = new ManualClock();
  const state = { connections, listeners: LISTENERS, isHeld: false };
  const answer = ([program, first]: readonly string[]): string => {
    if (program === "ss") return first === "-Hlnt" ? state.listeners : state.connections;
    state.isHeld = first === "-f";
    return "";
  };
  const run = (argv: readonly string[]) =>
    Promise.resolve({ status: 0, stdout: answer(argv), stderr: "" });
  return {
    clock,
    ports: new RouterPorts({ run }, clock, testLogger),
    state,
    /** @returns how long the wait lasts */
    timed: async (wait: Promise<unknown>) => {
      const startMs = clock.nowMs();
      const tookMs = wait.then(() => clock.nowMs() - startMs);
      await clock.advance(20_000);
      return await tookMs;
    },
  };
}

const nothing = (): Promise<void> => Promise.resolve();

describe("a hold", () => {
  test.each([
    ["is half open", halfOpen(0)],
    ["has sent nothing yet", established("segs_in:2")],
    ["is in its handshake", established("data_segs_out:4 data_segs_in:2 lastsnd:600 lastrcv:2000")],
    ["Caddy has not read", established("data_segs_in:1 lastsnd:2000 lastrcv:2000", 517)],
  ])("waits for a connection that %s", async (_, connection) => {
    const { clock, ports, state, timed } = host(BUSY + connection);
    clock.after(2_500, () => (state.connections = BUSY));

    const held = ports.holding(() => Promise.resolve(state.isHeld));

    expect(await timed(held)).toBe(2_500);
    expect(await held).toBe(true);
    expect(state.isHeld).toBe(false);
  });

  test.each([
    ["has served many requests", BUSY],
    ["was opened and never used", established("segs_in:2 lastsnd:1252 lastrcv:1252")],
    ["stays half open", halfOpen(1)],
  ])("does not wait for a connection that %s", async (_, connection) => {
    const { ports, timed } = host(connection);
    expect(await timed(ports.holding(nothing))).toBe(0);
  });

  test("ends although Caddy hangs, and leaves clients time to repeat their packets", async () => {
    const { clock, ports, state, timed } = host(established("data_segs_in:1", 517));
    const first = ports.holding(nothing);
    await clock.advance(4_000);
    await first;

    state.connections = "";

    expect(await timed(ports.holding(nothing))).toBe(8_000);
  });
});

describe("the wait for clients to reconnect", () => {
  test("is left out if all are idle", async () => {
    const { ports, timed } = host(established("data_segs_in:50 lastsnd:5000 lastrcv:5000"));
    expect(await timed(ports.untilReconnected())).toBe(0);
  });

  test("ends when the busy connections are closed", async () => {
    const { clock, ports, state, timed } = host(BUSY);
    clock.after(700, () => (state.connections = halfOpen(0)));
    expect(await timed(ports.untilReconnected())).toBe(700);
  });

  test("ends after a second for a connection that stays", async () => {
    const { ports, timed } = host(BUSY);
    expect(await timed(ports.untilReconnected())).toBe(1_000);
  });

  test("lasts until Caddy has read what has arrived", async () => {
    const { clock, ports, state, timed } = host(established("data_segs_in:50", 120));
    clock.after(2_500, () => (state.connections = BUSY));
    expect(await timed(ports.untilReconnected())).toBe(2_500);
  });
});

describe("former listeners", () => {
  test("are closed before a reload ends", async () => {
    const { clock, ports, state, timed } = host();
    clock.after(800, () => (state.listeners = LISTENERS));
    const reload = () => Promise.resolve((state.listeners = LISTENERS.repeat(2)));
    expect(await timed(ports.replacingListeners(reload))).toBe(800);
  });

  test("are closed before a handover ends", async () => {
    const { clock, ports, state, timed } = host();
    state.listeners = LISTENERS.repeat(2);
    clock.after(800, () => (state.listeners = LISTENERS));
    expect(await timed(ports.untilHandedOver())).toBe(800);
  });
});
