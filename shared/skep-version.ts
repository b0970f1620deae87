/**
 * The version that the API and the command line report; a test keeps it equal to `package.json`.
 */
export const SKEP_VERSION = "0.6.0";
