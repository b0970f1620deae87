import { expect, test, vi } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import type { InterfaceAddress } from "./addresses.js";
import { withOrigins } from "./follow-addresses.js";
import { watchAddresses } from "./watch-addresses.js";

function onEth0(address: string, prefixLength: number): InterfaceAddress[] {
  const cidr = `${address}/${prefixLength}`;
  return [
    { address, cidr, interfaceName: "eth0", family: "IPv4", internal: false, mayFloat: false },
  ];
}

test.each([
  [24, 1],
  [32, 0],
])("a new address with the prefix length %i is reported %i times", async (prefixLength, count) => {
  const clock = new ManualClock();
  const listen = { host: "10.0.0.1", port: 2377 };
  const stored = withOrigins({ listen, daemon: { listen } }, onEth0("10.0.0.1", prefixLength));
  const interfaces = () => onEth0("10.0.0.2", prefixLength);
  const onMoved = vi.fn();
  const stop = new AbortController();
  const watching = watchAddresses(
    { clock, addresses: () => stored, interfaces, onMoved },
    stop.signal,
  );
  await clock.advance(5_000);
  stop.abort();
  await watching;
  expect(onMoved).toHaveBeenCalledTimes(count);
});
