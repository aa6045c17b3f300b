// Puts the instructions of an emergency aside, so that the page below can be used. Another emergency, or a drill that turns real, brings
// them back. The bar always leads to them.

import "./own-answers.js";

const KEY = "spalla-guidance-put-aside";

const region = document.getElementById("guidance");
let putAside = read();

/** @returns {string | null} */
function read() {
  try {
    return sessionStorage.getItem(KEY);
  } catch {
    return null;
  }
}

/** @returns {string | null | undefined} */
function occasion() {
  return region?.querySelector("[data-occasion]")?.getAttribute("data-occasion");
}

function update() {
  document.documentElement.classList.toggle("guidance-is-aside", occasion() === putAside);
}

if (region) {
  region.addEventListener("click", ({ target }) => {
    if (!(target instanceof Element) || !target.closest("[data-put-aside]")) return;
    putAside = occasion() ?? null;
    update();
    try {
      sessionStorage.setItem(KEY, putAside ?? "");
    } catch {
      // Then it holds for this page only.
    }
  });
  new MutationObserver(update).observe(region, { childList: true, subtree: true, attributeFilter: ["data-occasion"] });
  update();
}
