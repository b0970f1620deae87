/** Says how the cluster gets back the images that it lists, but that no manager has. */
import type { ClusterImage } from "../../shared/docker-api/stored-images.js";

const NAMED_MAX = 5;

export function missingImagesAdvice(images: readonly ClusterImage[]): string | undefined {
  const names = images
    .filter(({ Holders }) => Holders.length === 0)
    .map(({ ID, Names }) => Names[0] ?? ID);
  if (names.length === 0) return undefined;
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return (
    `No manager has the content of ${names.slice(0, NAMED_MAX).join(", ")}${more}. ` +
    "A former manager gives its images back after 'skep node promote'. " +
    "If none is left, run 'skep deploy' or 'skep image push' again."
  );
}
