// A search field with `data-filter="ID"` hides the elements with `data-filtered` in that list which lack its words. The value of
// `data-filtered` has further words. A hidden check box is still sent with its form.

/** @param {string} text */
const folded = (text) => text.toLowerCase().normalize("NFD").replace(/[\u0300-\u036f]/g, "");

document.addEventListener("input", ({ target: field }) => {
  if (!(field instanceof HTMLInputElement) || !field.dataset.filter) return;
  const words = folded(field.value).split(/\s+/);
  for (const item of document.getElementById(field.dataset.filter)?.querySelectorAll("[data-filtered]") ?? []) {
    const text = folded(`${item.textContent} ${item.getAttribute("data-filtered")}`);
    item.toggleAttribute("hidden", !words.every((word) => text.includes(word)));
  }
});

// Enter would save the form around the list.
document.addEventListener("keydown", (event) => {
  if (event.key === "Enter" && event.target instanceof HTMLInputElement && event.target.dataset.filter) event.preventDefault();
});
