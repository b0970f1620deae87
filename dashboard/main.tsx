/** Entry point of the dashboard. It uses the public API only. */
import { render } from "preact";

import { App } from "./app.js";

render(<App />, document.body);
