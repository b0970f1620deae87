/** The names in the engine of the copies that tasks do not mount. They end with the beginning of the copy's id. */
const ID_LENGTH = 8;

export function scratchName(name: string, copyId: string): string {
  return `${name}.scratch-${shortId(copyId)}`;
}

export function keptName(name: string, copyId: string): string {
  return `${name}.kept-${shortId(copyId)}`;
}

/** The name of the volume that a copy belongs to. The id tells it from a user's volume with a similar name. */
export function volumeNameOf(copyName: string, copyId: string | undefined): string {
  const dot = copyName.lastIndexOf(".");
  if (dot === -1 || copyId === undefined) return copyName;
  const name = copyName.slice(0, dot);
  return [keptName(name, copyId), scratchName(name, copyId)].includes(copyName) ? name : copyName;
}

function shortId(copyId: string): string {
  return copyId
    .toLowerCase()
    .replaceAll(/[^a-z\d]/g, "")
    .slice(0, ID_LENGTH);
}
