// The list of people: a filter applies when it is chosen, and one box selects everybody on the page.

document.addEventListener("change", ({ target: field }) => {
  if (field instanceof HTMLSelectElement && field.form?.id === "people-filter") field.form.requestSubmit();
  if (!(field instanceof HTMLInputElement) || field.id !== "select-all") return;
  for (const box of field.form?.querySelectorAll("input[name=person]") ?? []) {
    if (!(box instanceof HTMLInputElement)) continue;
    box.checked = field.checked;
    // A live update keeps what the user has changed.
    box.dispatchEvent(new Event("change", { bubbles: true }));
  }
});
