// Suggests people or devices while somebody types into a field whose list has `data-source`: the page has only some of them.

const SUGGESTIONS_MAX = 20;
// Keys within this time are one request.
const PAUSE = 150;

/** @type {AbortController | undefined} */
let asking;
/** @type {ReturnType<typeof setTimeout> | undefined} */
let planned;

document.addEventListener("input", ({ target: field }) => {
  if (!(field instanceof HTMLInputElement)) return;
  const list = field.list;
  if (!list?.dataset.source) return;
  const address = new URL(list.dataset.source, location.href);
  clearTimeout(planned);
  asking?.abort();
  // A suggestion was chosen.
  if ([...list.options].some((option) => option.value === field.value)) return;
  planned = setTimeout(() => suggest(list, address, field.value.trim()), PAUSE);
});

/**
 * @param {HTMLDataListElement} list
 * @param {URL} address
 * @param {string} search
 * @returns {Promise<void>}
 */
async function suggest(list, address, search) {
  address.searchParams.set("search", search);
  address.searchParams.set("limit", String(SUGGESTIONS_MAX));
  asking = new AbortController();
  try {
    const response = await fetch(address, { signal: asking.signal });
    if (!response.ok) return;
    /** @type {{ data: { id: string, name?: string, title?: string }[] }} */
    const { data } = await response.json();
    list.replaceChildren(...data.map(({ id, name, title }) => new Option("", `${name || title || id} (${id})`)));
  } catch {
    // The name can still be typed in full.
  }
}
