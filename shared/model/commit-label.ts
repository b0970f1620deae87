/**
 * The container label with the Git commit that a revision was deployed from: 40 hexadecimal digits,
 * followed by `-dirty` if the work tree had changes.
 */
export const COMMIT_LABEL = "skep.commit";
