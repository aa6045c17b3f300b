// Saves the file of a link with `download`, or says why there is none. By itself, a browser hides the reason, and saves the login page
// as the file once the session has ended. A link with `data-large` is left to the browser, which shows progress and writes to disk.

/** The browser has started to save the file by then, in ms. */
const KEPT_TIME = 60_000;

/** @param {Response} response */
function nameOf(response) {
  const { pathname, searchParams } = new URL(response.url);
  // A control plane does not forward the header.
  const given = response.headers.get("content-disposition")?.match(/filename="([^"]+)"/)?.[1];
  return given ?? [pathname.replace(/^(\/api\/v1)?\//, "").replaceAll("/", "-"), searchParams.get("format")].filter(Boolean).join(".");
}

/** @param {Response} response */
async function save(response) {
  // The neutral type keeps an HTML file of a mesh from running as a page of the control plane.
  const href = URL.createObjectURL(new Blob([await response.blob()], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: nameOf(response) }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEPT_TIME);
}

/**
 * @param {Response} response
 * @returns {Promise<string | undefined>}
 */
async function reasonOf(response) {
  if (response.headers.get("content-type")?.includes("json")) return (await response.json()).error?.message;
  return new DOMParser().parseFromString(await response.text(), "text/html").querySelector("[data-problem]")?.textContent ?? undefined;
}

/**
 * @param {Element} place
 * @param {string} [reason]
 */
function showFailure(place, reason) {
  const text = (/** @type {string} */ name) => document.querySelector("live-page")?.getAttribute(name);
  const banner = Object.assign(document.createElement("p"), { id: "download-failure", className: "banner bad", role: "alert" });
  banner.textContent = `${text("data-not-downloaded")} ${reason ?? text("data-download-interrupted")}`;
  place.prepend(banner);
  banner.scrollIntoView({ block: "center" });
}

document.addEventListener("click", async (event) => {
  const link = event.target instanceof Element && event.target.closest("a[download][href^='/']:not([data-large])");
  if (!(link instanceof HTMLAnchorElement)) return;
  event.preventDefault();
  if (link.ariaBusy) return;
  const place = link.closest(".panel-content, main") ?? document.body;
  document.getElementById("download-failure")?.remove();
  link.ariaBusy = "true";
  try {
    const response = await fetch(link.href);
    // The login leads back to this page.
    if (response.redirected || response.status === 401) location.reload();
    else if (response.ok) await save(response);
    else showFailure(place, await reasonOf(response));
  } catch {
    showFailure(place);
  }
  link.ariaBusy = null;
});
