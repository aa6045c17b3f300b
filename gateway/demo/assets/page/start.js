// The start page.

import { all, poll, send, showNetwork } from "./demo.js";

all("[data-post]").forEach((button) => button.addEventListener("click", () => send(button)));
poll("/state", (/** @type {import("./demo.js").State} */ state) => {
  showNetwork(state);
  all("[data-control-plane]").forEach((link) => link.setAttribute("href", state.control_plane));
});
