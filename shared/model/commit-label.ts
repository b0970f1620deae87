/** The container label with the Git commit from which a revision was deployed. */
export const COMMIT_LABEL = "skep.commit";
