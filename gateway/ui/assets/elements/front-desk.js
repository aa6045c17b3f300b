// The front desk, the page of a visit and its badge.

// A link with `data-in-panel` stays in the side panel if it is in it.
document.addEventListener("click", ({ target }) => {
  if (target instanceof Element) target.closest("side-panel a[data-in-panel]")?.setAttribute("data-panel", "");
}, { capture: true });

// A click beside the menu closes it.
document.addEventListener("click", ({ target }) => {
  for (const menu of document.querySelectorAll(".visit-menu[open]")) {
    if (target instanceof Node && !menu.contains(target)) menu.removeAttribute("open");
  }
});

// After the pictures have loaded, and not again after a reload.
addEventListener("load", () => {
  if (location.hash !== "#print" || !document.querySelector("[data-print]")) return;
  const remote = new URLSearchParams(location.search).get("remote");
  history.replaceState(null, "", location.pathname + (remote ? `?${new URLSearchParams({ remote })}` : ""));
  print();
});
