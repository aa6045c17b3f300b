// What the controls of `parts/form.html` need.

import "./attachment-field.js";
import "./person-suggestions.js";
import "./table-rows.js";

// Whoever answers by a link may list neither, and types the name in full.
const SOURCES = { "field-people": "/api/v1/people?active=true", "field-devices": "/api/v1/devices" };

for (const [id, source] of Object.entries(SOURCES)) {
  if (location.pathname.startsWith("/a/")) break;
  const list = Object.assign(document.createElement("datalist"), { id });
  list.dataset.source = source;
  document.body.append(list);
}
