// The pages of settings are read first, and have their form behind "Edit".

/**
 * Unfolds the form of the page that is loading. An empty or refused form is open already.
 * @param {any} page
 */
export async function edit(page) {
  const folded = page.locator("#edit:not([open]) > summary");
  const save = page.locator("main").getByRole("button", { name: "Save", exact: true });
  await folded.or(save).first().waitFor();
  if (await folded.isVisible()) await folded.click();
}
