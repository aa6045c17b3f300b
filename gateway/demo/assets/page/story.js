// The page of any story: its steps, its screens, the strip and the proof.

import { all, poll, send, showNetwork, write } from "./demo.js";

/**
 * @typedef {{seat: string, kind: string, caption: string, path: ?string}} Screen
 * @typedef {{who: string, what: string}} Happening
 * @typedef {{holds: boolean, figures: string, records: string, link: string}} Proof
 * @typedef {{screens: Screen[], strip: ?Happening[], proof: ?Proof}} View
 * @typedef {{title: string, steps: {name: string, title: string}[], next: number, text: ?string, view: View}} Story
 */

/** @param {string} selector */
const one = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));

/**
 * @param {string} tag
 * @param {string} textContent
 */
const create = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });

/** @param {Story} story */
function build({ title, steps, view }) {
  write(one("h1"), title);
  document.title = `${title} – Spalla demo`;
  for (const step of steps) {
    const button = create("button", step.title);
    Object.assign(button.dataset, { step: step.name, post: `${location.pathname}/steps/${step.name}` });
    button.addEventListener("click", () => send(button));
    one(".steps").append(button);
  }
  const template = /** @type {HTMLTemplateElement} */ (one("template"));
  for (const { seat, kind, caption } of view.screens) {
    const figure = /** @type {HTMLElement} */ (template.content.firstElementChild?.cloneNode(true));
    figure.className = kind;
    write(figure.querySelector("figcaption"), caption);
    figure.querySelector("iframe")?.setAttribute("title", caption);
    figure.querySelector("iframe")?.setAttribute("data-seat", seat);
    one(".strip").before(figure);
    // A person must log in before their building is cut off.
    fetch(`/seat/${seat}?/ui/style.css`, { mode: "no-cors" });
  }
}

/** @param {Screen[]} screens */
function showScreens(screens) {
  for (const { seat, path } of screens) {
    const frame = one(`[data-seat="${seat}"]`);
    const address = `/seat/${seat}?${path}`;
    frame.hidden = !path;
    if (path && frame.getAttribute("src") !== address) frame.setAttribute("src", address);
  }
}

/** @param {Happening[]} happenings */
function showStrip(happenings) {
  const strip = one(".strip");
  if (strip.childElementCount === happenings.length) return;
  strip.replaceChildren();
  for (const { who, what } of happenings) {
    const item = create("li", "");
    item.append(create("b", who), create("span", what));
    strip.append(item);
  }
  strip.scrollLeft = strip.scrollWidth;
}

/** @param {?Proof} proof */
function showProof(proof) {
  one(".proof").hidden = !proof;
  if (!proof) return;
  one(".proof").classList.toggle("failed", !proof.holds);
  write(one(".proof b"), proof.figures);
  write(one(".proof span"), proof.records);
  one(".proof a").setAttribute("href", proof.link);
}

/** @param {Story} story */
function show(story) {
  if (one(".steps").childElementCount === 0) build(story);
  all("[data-step]").forEach((button, index) => {
    button.classList.toggle("current", index === story.next);
    button.classList.toggle("done", index < story.next);
    // The first step starts the story again.
    button.toggleAttribute("disabled", index !== story.next && index !== 0);
  });
  write(one(".next"), story.text ?? "");
  showScreens(story.view.screens);
  showStrip(story.view.strip ?? []);
  showProof(story.view.proof);
}

poll(`${location.pathname}/view`, show);
poll("/state", showNetwork);
