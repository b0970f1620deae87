/** The names in the engine of the copies that tasks do not mount. They end with the beginning of the copy's id. */
const ID_LENGTH = 8;
const SET_ASIDE = /^(.+)\.(kept|scratch)-[a-z\d]{1,25}$/;

export function scratchName(name: string, copyId: string): string {
  return `${name}.scratch-${shortId(copyId)}`;
}

export function keptName(name: string, copyId: string): string {
  return `${name}.kept-${shortId(copyId)}`;
}

/** The name of the volume that a copy with this name belongs to. */
export function volumeNameOf(copyName: string): string {
  return SET_ASIDE.exec(copyName)?.[1] ?? copyName;
}

export function isScratchName(copyName: string): boolean {
  return SET_ASIDE.exec(copyName)?.[2] === "scratch";
}

function shortId(copyId: string): string {
  return copyId
    .toLowerCase()
    .replaceAll(/[^a-z\d]/g, "")
    .slice(0, ID_LENGTH);
}
