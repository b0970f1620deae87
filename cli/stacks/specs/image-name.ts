/** The name of an image as Docker's clients send it: with a tag, without the default registry. */
import { withDefaultTag } from "../../operations/resolve-image.js";

export function requestedImage(image: string): string {
  return withDefaultTag(
    image.replace(/^(index\.)?docker\.io\//, "").replace(/^library\/(?=[^/]+$)/, ""),
  );
}
