/** Settings on which the template and `skep-aws` have to agree. */

/** Name of the lifecycle hook of each group, which holds an instance until its host is drained. */
export const DRAIN_HOOK = "drain";

/** Tasks that still run after this time are stopped, even without a replacement, unless a minimum needs them. */
export const DRAIN_DEADLINE_MINUTES = 10;

/**
 * After this time an instance is terminated, unless the leader has asked for more time. It includes
 * the time that a manager needs to notice that the instance is leaving.
 */
export const HOOK_TIMEOUT_MINUTES = 15;

/** The longest time from the launch of an instance until its host is in the cluster. */
export const START_LIMIT_MINUTES = 20;

/** The folder of the bucket that has the restic repository. */
export const REPOSITORY_FOLDER = "restic";

/** All backups outside the repository have this name; their bucket keeps former versions. */
export const BACKUP_NAME = "skep.backup";
