/** The images of Skep's own services, which exist only during a backup or an order, or while there are routes. */
import { FLOATING_SERVICE } from "../../../../shared/model/floating-address.js";
import { ROUTER_SERVICE } from "../../../../shared/model/router.js";
import { routerSettings } from "../../../../shared/model/settings/table/router.js";
import { repositoryFacts } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import { routerImage } from "../../routes/core/router-image.js";

/** The images by the names of their users. */
export function ownImages(view: StoreView): ReadonlyMap<string, string> {
  const { acmeDnsImage, floatingImage } = routerSettings(view.cluster()?.spec);
  const images = new Map([
    [ROUTER_SERVICE, routerImage(view)],
    [FLOATING_SERVICE, floatingImage],
    ["skep-lego", acmeDnsImage],
  ]);
  const { settings } = repositoryFacts(view);
  if (settings !== undefined) images.set("skep-backup", settings.image);
  return images;
}
