// Forms derive the name of a resource from its title. A test whose flows or devices need a certain name posts it with the form.

/**
 * @param {any} page
 * @param {string} name
 */
export function postName(page, name) {
  return page.locator("main form:has(#title)").evaluate((form, value) => {
    form.append(Object.assign(document.createElement("input"), { type: "hidden", name: "name", value }));
  }, name);
}
