// Starts Chromium, and opens pages in it.

import { chromium } from "playwright-core";

const CONTEXT = { viewport: { width: 1280, height: 860 }, locale: "en-GB", reducedMotion: "reduce" };
// Chromium reads only the last list of disabled features, so these of Playwright's own list are repeated.
const DISABLED_BY_PLAYWRIGHT = [
  "AvoidCorsURLLoaderRestartOnRedirect", "AvoidUnnecessaryBeforeUnloadCheckSync", "DestroyProfileOnBrowserClose", "HttpsUpgrades", "MediaRouter",
  "NetworkTimeServiceQuerying", "OptimizationHints", "PaintHolding", "PreconnectToSearch", "ThirdPartyStoragePartitioning",
];
const FLAGS = [
  // With RenderDocument, each page of a tab gets a new frame and compositor.
  `--disable-features=RenderDocument,${DISABLED_BY_PLAYWRIGHT}`,
  // Without a graphics card, Chromium would emulate one.
  "--disable-gpu",
  "--disable-software-rasterizer",
  // Coloured edges of letters look wrong in a scaled screenshot, and make its file larger.
  "--disable-lcd-text",
];

// `asksForFiles`: each page asks the gateway for its scripts and styles, as it does for users.
export async function launch({ flags = [], asksForFiles = false } = {}) {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium-headless-shell", args: [...FLAGS, ...flags] });
  if (!asksForFiles) await keepFiles(browser);
  return browser;
}

// A page asks whether each of its twenty scripts and styles has changed, which slows down every load. None changes during a test.
async function keepFiles(browser) {
  const session = await browser.newBrowserCDPSession();
  session.on("Fetch.requestPaused", async ({ requestId, responseStatusCode, responseHeaders }) => {
    try {
      if (responseStatusCode !== 200) return await session.send("Fetch.continueRequest", { requestId });
      const others = responseHeaders.filter(({ name }) => name.toLowerCase() !== "cache-control");
      const headers = [...others, { name: "cache-control", value: "max-age=3600" }];
      await session.send("Fetch.continueResponse", { requestId, responseCode: 200, responseHeaders: headers });
    } catch {
      // The page has been left or closed meanwhile.
    }
  });
  const patterns = ["Script", "Stylesheet"].map((resourceType) => ({ urlPattern: "*/ui/*", resourceType, requestStage: "Response" }));
  await session.send("Fetch.enable", { patterns });
}

// A page with cookies of its own. It sends each form as if its effects on access had been confirmed, unless the test sets
// `window.showsEffects` to read them.
export async function newPage(browser, options) {
  const context = await browser.newContext({ ...CONTEXT, ...options });
  await context.addInitScript(() =>
    addEventListener("submit", ({ target: form, defaultPrevented }) => {
      const isPlain = form.getAttribute("method") === "post" && !form.getAttribute("enctype");
      if (!isPlain || defaultPrevented || globalThis.showsEffects || form.querySelector("[name=effects_confirmed]")) return;
      form.append(Object.assign(document.createElement("input"), { type: "hidden", name: "effects_confirmed", value: "yes" }));
    }),
  );
  return context.newPage();
}

// Adds errors of scripts and violations of the content policy to `problems`.
export function collectProblems(page, problems) {
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("console", (message) => message.text().includes("Content Security Policy") && problems.push(message.text()));
}
