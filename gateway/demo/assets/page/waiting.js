// Stands in for each page of the demo until the company is open.

import { all, poll, write } from "./demo.js";

poll("/progress", (/** @type {{is_ready: boolean, step: string, days: number, days_left: number}} */ { is_ready, step, days, days_left }) => {
  if (is_ready) location.reload();
  write(all("[data-step]")[0], `${step} …`);
  if (days_left < days) all("progress")[0]?.setAttribute("value", String(1 - days_left / days));
  all("[data-history]").forEach((note) => (note.hidden = days === 0));
});
