/**
 * Where the pages of earlier releases are now, and the sections that their messages and files name.
 * Users have these names in scripts and notes, and managers of earlier releases still print them.
 * If two former pages had the same short name, it means the first.
 */
export const FORMER_NAMES: readonly (readonly [former: string, present: string])[] = [
  ["concepts", "terms"],
  ["fault-model", "design/failure-detection"],
  ["mutations", "design/testing"],
  ["tutorial", "tutorial/services"],
];
