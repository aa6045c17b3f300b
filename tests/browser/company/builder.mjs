// What an author does in the builder: only clicks, choices and plain words.

import assert from "node:assert/strict";
import { until } from "../demo.mjs";

export class Builder {
  constructor(page) {
    this.page = page;
    this.form = page.locator(".builder-panel");
  }

  async open(query = "") {
    await this.page.open(`/flows/edit${query}`);
    await this.page.locator("flow-builder:not([aria-busy])").waitFor();
  }

  card(title) {
    return this.page.locator(".step-card", { has: this.page.locator("strong", { hasText: title }) }).first();
  }

  titles() {
    return this.page.locator(".step-list .step-open strong").allTextContents();
  }

  text() {
    return this.page.inputValue("#text");
  }

  // At the end, or before the step with the title `before`.
  async add(card, values, before) {
    await this.page.press(before ? `Add before “${before}”` : "Add a step");
    await this.page.press(card, this.page.locator("dialog[open]"));
    await this.fill(values);
  }

  // By the label of each control. In an array, a list gets several choices, and a text has words and `{ field }`.
  async fill(values) {
    for (const [label, value] of Object.entries(values)) {
      const control = this.form.getByLabel(label, { exact: true }).first();
      if (!(await control.isVisible())) await this.form.locator("details", { has: this.page.getByLabel(label, { exact: true }) }).locator("summary").click();
      const tag = await control.evaluate((element) => element.tagName);
      if (tag === "SELECT") for (const one of [value].flat()) await control.selectOption({ label: one });
      else if (value === true) await control.check();
      else if (Array.isArray(value)) for (const part of value) await this.#write(control, label, part);
      else await control.fill(value);
    }
  }

  async #write(control, label, part) {
    if (typeof part === "string") return control.focus().then(() => this.page.keyboard.insertText(part));
    await this.page.press(`Insert a field into “${label}”`, this.form);
    await this.form.locator(".field-menu:visible").getByRole("button", { name: part.field, exact: true }).click();
  }

  // In the form of a register.
  async calculate(row, Calculation, A, B) {
    await this.page.locator(`formula-field:has([name='formula.${row}']) button`).click();
    for (const [name, label] of Object.entries({ Calculation, A, B })) await this.page.locator("#formula").getByLabel(name, { exact: true }).selectOption({ label });
    await this.page.press("Use the formula");
  }

  async deploy() {
    const { page } = this;
    await Promise.all([page.waitForEvent("load"), page.locator("button[name=deploy]").click()]);
    assert.match(page.url(), /done=flow-deployed/, await page.innerText("main"));
  }

  async shows(title, problem) {
    await until(`“${title}” shows ${problem}`, () => this.card(title).locator(".step-problem", { hasText: problem }).isVisible());
  }

  // Waits for the gateway's findings about the current text.
  checked() {
    return this.page.locator("flow-editor").evaluate((editor) => editor.checkAnew());
  }

  // As if it were pasted under "Code".
  write(text) {
    return this.page.locator(".source .CodeMirror").evaluate((editor, pasted) => editor.CodeMirror.setValue(pasted), text);
  }
}
