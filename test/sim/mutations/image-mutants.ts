/** Mutants that lose the only copy of an image. */
import type { Mutant } from "./mutant.js";

export const IMAGE_MUTANTS: readonly Mutant[] = [
  {
    name: "a former manager deletes images on the word of its outdated state",
    file: "manager/features/images/core/kept-blobs.ts",
    find: '  if (nodeRole(node) === "manager") return digests;\n',
    replace: "",
    caughtBy: "manager/features/images/core/image-use.test.ts",
  },
  {
    name: "a former manager that joins a restored cluster deletes its images",
    file: "node/as-manager/local-manager.ts",
    find: "    await keepImages(this.#options, this.manager.store.committed);\n",
    replace: "",
    caughtBy: "node/lifecycle/kept-images.test.ts",
  },
  {
    name: "images that a restored state does not list are garbage",
    file: "manager/features/images/image-keeper.ts",
    find: "    await this.#options.kept.listUnknown();\n",
    replace: "",
    caughtBy: "node/lifecycle/kept-images.test.ts",
  },
];
