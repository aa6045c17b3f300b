// Adds and removes rows of a table in a form. The names of the fields of a row end with its number, as in `unit.3`.

document.addEventListener("click", ({ target }) => {
  const button = target instanceof Element ? target.closest("button") : null;
  if (button?.hasAttribute("data-remove-row")) remove(button.closest("tr"));
  const table = document.getElementById(button?.dataset.addRow ?? "");
  if (button && table instanceof HTMLTableElement) add([...table.querySelectorAll("tbody tr")], button.hasAttribute("data-counts"));
});

/** @param {Element | null} row */
function remove(row) {
  if (!row) return;
  // The last row stays, as the pattern for new ones.
  if (row.nextElementSibling) row.remove();
  else clear(row);
}

/**
 * Continues in the first empty row, or in a new one.
 * @param {Element[]} rows
 * @param {boolean} counts The row after `P7` is `P8`.
 */
function add(rows, counts) {
  const last = rows.at(-1);
  if (!last) return;
  const names = rows.map((row) => firstField(row)?.value.trim() ?? "");
  const field = firstField(rows.find((row, at) => !names[at] && !hasAttachment(row)) ?? append(last));
  if (!field) return;
  const [, stem, digits] = /^(.*?)(\d+)$/.exec(names.filter(Boolean).at(-1) ?? "") ?? [];
  if (counts && digits) field.value = `${stem}${String(Number(digits) + 1).padStart(digits.length, "0")}`;
  field.focus();
}

/**
 * Also while it is being uploaded.
 * @param {Element} row
 */
function hasAttachment(row) {
  return row.querySelector("attachment-field button:not([hidden])") !== null;
}

/** @param {Element} row */
function firstField(row) {
  return /** @type {HTMLInputElement | null} */ (row.querySelector("input:not([type=hidden])")) ?? row.querySelector("select");
}

/**
 * @param {Element} last
 * @returns {Element}
 */
function append(last) {
  const row = /** @type {Element} */ (last.cloneNode(true));
  clear(row);
  for (const field of row.querySelectorAll("[name]")) {
    field.setAttribute("name", (field.getAttribute("name") ?? "").replace(/\d+$/, (number) => String(Number(number) + 1)));
  }
  last.after(row);
  return row;
}

/** @param {Element} row */
function clear(row) {
  for (const select of row.querySelectorAll("select")) select.selectedIndex = 0;
  for (const input of row.querySelectorAll("input")) {
    if (input.type === "checkbox") input.checked = false;
    else input.value = "";
  }
  for (const field of row.querySelectorAll("attachment-field, formula-field")) field.dispatchEvent(new Event("clear"));
}
