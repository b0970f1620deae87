/**
 * Kernel tables that all containers of a host share and that drop packets once full: their minimum
 * sizes, and how much they have dropped.
 */

/**
 * Neighbour tables need one entry for each pair of a container and an address that it talks to. The
 * kernel's default of 1,024 is full with forty tasks that all talk to each other; new addresses are
 * then unreachable until entries expire. These are the sizes that Docker sets for its overlay
 * networks.
 */
export const NEIGHBOUR_TABLE_SIZES: ReadonlyMap<string, number> = new Map(
  ["ipv4", "ipv6"].flatMap((family) => [
    [`net.${family}.neigh.default.gc_thresh3`, 65_536] as const,
    [`net.${family}.neigh.default.gc_thresh2`, 49_152] as const,
    [`net.${family}.neigh.default.gc_thresh1`, 8_192] as const,
  ]),
);

/**
 * Each table's statistics file, the column that counts drops, and the setting that limits its size.
 * `others`: the column of drops for another reason, counted in both: two packets of a new connection
 * that pass at the same time, of which one is dropped.
 */
const TABLES = [
  {
    file: "/proc/net/stat/arp_cache",
    column: "table_fulls",
    others: undefined,
    table: "neighbours (IPv4)",
    setting: "net.ipv4.neigh.default.gc_thresh3",
  },
  {
    file: "/proc/net/stat/ndisc_cache",
    column: "table_fulls",
    others: undefined,
    table: "neighbours (IPv6)",
    setting: "net.ipv6.neigh.default.gc_thresh3",
  },
  {
    file: "/proc/net/stat/nf_conntrack",
    column: "drop",
    others: "insert_failed",
    table: "connections",
    setting: "net.netfilter.nf_conntrack_max",
  },
] as const;

export const TABLE_FILES: readonly string[] = TABLES.map(({ file }) => file);

export interface TableDrops {
  readonly table: string;
  /** The drops since boot, or since the previous check. */
  readonly dropped: number;
  /** The sysctl that limits the table's size. */
  readonly setting: string;
}

/**
 * @param lines of all files, prefixed with the file's path and a colon, as `grep -H` prints them
 */
export function parseTableDrops(lines: readonly string[]): TableDrops[] {
  const drops: TableDrops[] = [];
  for (const { file, column, others, table, setting } of TABLES) {
    const [head = "", ...rows] = lines
      .filter((line) => line.startsWith(`${file}:`))
      .map((line) => line.slice(file.length + 1).trim());
    const columns = head.split(/\s+/);
    if (!columns.includes(column)) continue;
    const dropped = sumOf(rows, columns.indexOf(column));
    const otherwise = others === undefined ? 0 : sumOf(rows, columns.indexOf(others));
    drops.push({ table, dropped: dropped - otherwise, setting });
  }
  return drops;
}

/** Adds up a column. Each CPU has a row, with numbers in hexadecimal. */
function sumOf(rows: readonly string[], at: number): number {
  const counts = rows.map((row) => Number.parseInt(row.split(/\s+/)[at] ?? "0", 16));
  return counts.reduce((sum, count) => sum + count, 0);
}

export function droppedSince(
  before: readonly TableDrops[],
  now: readonly TableDrops[],
): TableDrops[] {
  return now
    .map((current) => {
      const known = before.find(({ table }) => table === current.table) ?? current;
      return { ...current, dropped: current.dropped - known.dropped };
    })
    .filter(({ dropped }) => dropped > 0);
}
