/** `npm run build`: installs missing packages and builds `dist/`. */
import { prepareCheckout } from "./bootstrap.mjs";

prepareCheckout();
