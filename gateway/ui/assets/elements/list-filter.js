// A search field with `data-filter="ID"` hides the elements with `data-filtered` in that list which lack its words. The value of
// `data-filtered` has further words. A hidden check box is still sent with its form.

import { search } from "./names.js";

document.addEventListener("input", ({ target: field }) => {
  if (!(field instanceof HTMLInputElement) || !field.dataset.filter) return;
  const finds = search(field.value);
  for (const item of document.getElementById(field.dataset.filter)?.querySelectorAll("[data-filtered]") ?? []) {
    item.toggleAttribute("hidden", !finds(`${item.textContent} ${item.getAttribute("data-filtered")}`));
  }
});

// Enter would save the form around the list.
document.addEventListener("keydown", (event) => {
  if (event.key === "Enter" && event.target instanceof HTMLInputElement && event.target.dataset.filter) event.preventDefault();
});
