/** A process with etcd clients, controlled by its parent; it exits with it. */
import { EtcdConnection } from "./etcd-call.js";
import type { EtcdLoadRequest, EtcdLoadResult } from "./etcd-messages.js";
import { latenciesOfLoad } from "./load.js";

/** Enough for concurrent puts to have different keys, few enough to keep etcd's state small. */
const KEYS = 10_000;

async function load({ address, ...order }: EtcdLoadRequest): Promise<EtcdLoadResult> {
  const connection = new EtcdConnection(address);
  const value = Buffer.alloc(order.entryBytes, 7);
  let puts = 0;
  try {
    const latenciesMs = await latenciesOfLoad(order, () =>
      connection.put(Buffer.from(`${process.pid}/${puts++ % KEYS}`), value),
    );
    return { latenciesMs };
  } finally {
    connection.close();
  }
}

process.on("message", (order: EtcdLoadRequest) => {
  void load(order).then((answer) => process.send?.(answer));
});
process.on("disconnect", () => {
  process.exit();
});
