/** The stacks of the site, and how the operator deploys and reads them. */
import { join } from "node:path";

import { SHOP_FOLDER } from "../../../deploy/demo/shop/archives.js";
import { STORED_ITEMS } from "../../../deploy/demo/shop/orders.js";
import type { Traffic } from "../evidence.js";

/** This folder is in the sources, even when this code runs from `dist/`. */
const FOLDER = join(SHOP_FOLDER, "../../../test/soak/stacks");
/** Each deployment gives this label of the server its version. */
export const VERSION_LABEL = "soak.version";
/** The soak writes this file of the shop into the operator's directory. */
export const OFFLINE_FILE = "offline.yaml";
/** Lists show this many characters of the id of a backup or a copy. */
export const SHORT_ID = 8;
/** In the output of `listItems`, the drafts follow this line. */
export const DRAFTS_LINE = "drafts:";

export interface Stack {
  readonly name: string;
  readonly files: readonly string[];
  readonly traffic: Traffic;
  /** The service that has the route. */
  readonly server: string;
  readonly volume: string;
  /** The volume's name in the API. */
  readonly volumeKey: string;
  /** This command prints each stored item on a line. */
  readonly listItems: readonly string[];
  /** The server writes to a volume, so it is down while its task is replaced. */
  readonly stopsFirst: boolean;
}

export const SHOP: Stack = {
  name: "shop",
  files: [join(SHOP_FOLDER, "compose.yaml"), OFFLINE_FILE, join(FOLDER, "shop.yaml")],
  traffic: "orders",
  server: "shop_web",
  volume: "shop_db-member",
  volumeKey: "shop_db-member@replicated",
  listItems: ["exec", "shop_db", "psql", "-Atc", STORED_ITEMS, "app"],
  stopsFirst: false,
};

export const FILES: Stack = {
  name: "files",
  files: [join(FOLDER, "files/compose.yaml")],
  traffic: "uploads",
  server: "files_web",
  volume: "files_uploads",
  volumeKey: "files_uploads",
  listItems: ["exec", "files_web", "sh", "-c", printItems("/data/uploads")],
  stopsFirst: true,
};

/** These volumes have a standby. */
export const NOTES_VOLUMES = ["notes_drafts", "notes_data"];

export const NOTES: Stack = {
  name: "notes",
  files: [join(FOLDER, "notes/compose.yaml")],
  traffic: "notes",
  server: "notes_web",
  volume: "notes_data",
  volumeKey: "notes_data",
  listItems: [
    "exec",
    "notes_web",
    "sh",
    "-ec",
    `${printItems("/data/notes")}; echo ${DRAFTS_LINE}; ${printItems("/drafts/notes")}`,
  ],
  stopsFirst: true,
};

export const STACKS = [SHOP, FILES, NOTES];

function printItems(folder: string): string {
  return `find ${folder} -type f | xargs -r cat`;
}

/** @param defect names a file in `stacks/defects/` */
export function deployWords({ files }: Stack, defect?: string): string[] {
  const defects = defect === undefined ? [] : [join(FOLDER, "defects", `${defect}.yaml`)];
  return ["deploy", ...[...files, ...defects].flatMap((file) => ["-c", file])];
}

/** @param files those of a release, as the cluster has stored them */
export function hasDefect(files: readonly string[] = []): boolean {
  return files.some((file) => file.includes("defects/"));
}
