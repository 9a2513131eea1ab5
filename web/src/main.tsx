// The dashboard's entry point.
import { render } from "preact";
import { initSession } from "./api/session";
import { App } from "./app";
import { listenForKeys } from "./nav/keys";
import { followLinks } from "./nav/route";

followLinks();
listenForKeys();
// Remove the placeholder of index.html.
document.body.replaceChildren();
render(<App />, document.body);
void initSession();
