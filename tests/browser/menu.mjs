// Reaches a page as a person does: by its entry in the menu, and then its tab.

/** The entry of each page that is not the first of its section for everybody. @type {Record<string, string>} */
const SECTIONS = {
  Doors: "Security", "Roll call": "Security", Blocks: "Security",
  Requests: "Inbox", "On duty": "Inbox",
  Flows: "Processes", Bookings: "Processes", Monitors: "Processes",
  "Access rules": "People", Groups: "People", Schedules: "People", Holidays: "People",
  Reports: "Records",
  Devices: "Administration", Connections: "Administration", Settings: "Administration",
};

/**
 * @param {import("playwright-core").Page} page
 * @param {string} name of an entry or a tab
 */
export async function open(page, name) {
  const entry = page.locator(".side nav a", { hasText: SECTIONS[name] ?? name });
  await entry.waitFor({ state: "attached" });
  // Else the event of the page that is still loading would be taken for that of the next one.
  await page.waitForLoadState();
  if (!(await entry.isVisible())) await page.click(".more-entries");
  await Promise.all([page.waitForEvent("domcontentloaded"), entry.click()]);
  // Somebody with one page in a section has no tabs.
  const tab = page.locator(".section-tabs a:not([aria-current])", { hasText: name });
  if (name in SECTIONS && (await tab.count()) > 0) await Promise.all([page.waitForEvent("domcontentloaded"), tab.click()]);
}
