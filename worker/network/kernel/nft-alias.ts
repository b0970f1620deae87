/**
 * Runs `nft` through a symlink with a name of our own. Kernel notifications carry the name and pid
 * of the process that changed the rules; in a container only the name is usable, because the pid is
 * the host's.
 */
import { access, constants } from "node:fs/promises";
import { delimiter, join } from "node:path";

import { replaceLink } from "../../../shared/durable-file.js";

/** The kernel keeps 15 characters of a process name. */
export const NFT_ALIAS = "skep-nft";

/**
 * @param path searched for `nft`, in the form of `PATH`
 * @returns the symlink's path; undefined if `nft` is not installed
 */
export async function linkNft(folder: string, path: string): Promise<string | undefined> {
  const nft = await findNft(path);
  if (nft === undefined) return undefined;
  const link = join(folder, NFT_ALIAS);
  await replaceLink(link, nft);
  return link;
}

async function findNft(path: string): Promise<string | undefined> {
  for (const folder of path.split(delimiter)) {
    const program = join(folder, "nft");
    const isExecutable = await access(program, constants.X_OK).then(
      () => true,
      () => false, // not in this folder
    );
    if (isExecutable) return program;
  }
  return undefined;
}
