/** The time limit of tests that CI runs in the background: checks and further seeds. */

/**
 * Only for a test that hangs. It runs when no end-to-end test needs the processor, so a second of
 * work can take minutes.
 */
export const BACKGROUND_TIMEOUT_MS = 30 * 60_000;
