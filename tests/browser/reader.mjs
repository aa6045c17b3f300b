// Reads pages with the session of a person, without drawing them: their texts, links and buttons.

import { setTimeout as sleep } from "node:timers/promises";

// Pages for engineers and authors, and the manual.
const FOR_ENGINEERS = /^\/(devices|doors\/new|doors\/\w+\/[^/]+\/connect|flows(?!\/(library|settings))|connections|help|machine|settings\/(tokens|clients|webhooks))\b|[?&](tab=yaml|edit=)/;
const ENGINEERS_WORDS = {
  backtick: /`/,
  "HTML entity": /&(amp|lt|gt|quot|#x?[0-9a-f]+);/,
  "hexadecimal id": /\b(?=[0-9]*[a-f])[0-9a-f]{12,}\b|\b(visit|visitor)-[0-9a-f]{6}/,
  "site/name": /\b(hq|plant|depot|room|spalla)\/[a-z]/,
  YAML: /^\s*(kind|document|do|name): [a-z]/m,
  JSON: /[{[]\s*"\w+"\s*[:,\]]/,
  actor: /\b(user|role|flow|local|token):[a-z0-9]/,
  "key of a text, or an id": /^(?!e-mail$)[a-z]+([-.][a-z0-9]+)*-[a-z0-9]+$/,
};
// These take other buttons away, so they are pressed last.
const ENDING = /\/(delete|remove|erase|cancel|check-out|withdraw|finish|lockdowns?)\b/;
// So that the browser and the gateway work at the same time.
const AT_ONCE = 3;
// An overloaded gateway asks to try again.
const BUSY = [429, 503, 504];
const ATTEMPTS_MAX = 5;

// The templates of all pages that were read. Only a development build names them.
export const templates = new Set();

// The English texts, with their template, of the pages that were also read in German.
const translated = new Set();
// The states of visits and the kinds of work items by their ids: each makes another kind of address.
export const varieties = new Map();

export const isForEngineers = (address) => FOR_ENGINEERS.test(address);

export function engineersWords(texts) {
  return texts.flatMap((text) => Object.entries(ENGINEERS_WORDS).filter(([, pattern]) => pattern.test(text)).map(([kind]) => `${kind} in “${text.slice(0, 120)}”`));
}

// What an address is an example of: its path without ids, alone or with each parameter.
function kindsOf(address) {
  const [path, query = ""] = address.split("?");
  const named = path.replace(/^\/(doors|devices|access\/doors|door-control)\/(hq|plant|depot)\/[^/]+/, "/$1/*").replace(/^\/(help)\/.+/, "/$1/*").replace(/\/(hq|plant|depot)\b/, "/*");
  const kind = named.replace(/[^/]*[\d%@][^/]*/g, (id) => varieties.get(id) ?? "*");
  const parameters = [...new URLSearchParams(query)].map(([name, value]) => (["tab", "step", "state", "view"].includes(name) ? `${name}=${value}` : name));
  return query ? parameters.map((parameter) => `${kind}?${parameter}`) : [kind];
}

// Runs in the browser. With `press`, it also sends the form of the button with that key, filled with `typed` and with samples.
async function read({ address, language, press, typed = {} }) {
  const parse = async (response) => {
    const isPage = response.headers.get("content-type")?.startsWith("text/html");
    if (!isPage) await response.body?.cancel();
    return new DOMParser().parseFromString(isPage ? await response.text() : "", "text/html");
  };
  const problemOf = (page) => page.querySelector("[data-problem], .banner.bad")?.textContent.trim() ?? "";
  const load = () => fetch(address, { headers: { "accept-language": press ? "en" : language } });
  let response = await load();
  // The control plane waits five seconds for a gateway, which a busy machine can exceed.
  for (let attempt = 0; attempt < 2 && response.status === 502; attempt++) response = await load();
  let page = await parse(response);
  const own = (target) => {
    const url = new URL(target ?? "", response.url);
    return url.origin === new URL(response.url).origin ? url.pathname + url.search : null;
  };
  const attribute = (button, name) => button.getAttribute(`form${name}`) ?? button.form.getAttribute(name);
  const submitters = () => [...page.querySelectorAll("button")].filter((button) => button.type === "submit" && button.form && !button.matches(":disabled"));
  const posting = () => submitters().filter((button) => attribute(button, "method") === "post");
  const describe = (button) => ({ action: own(attribute(button, "action")), label: (button.textContent.trim() || button.ariaLabel)?.replace(/\d+/g, "N") });
  if (press) {
    const button = posting().find((button) => JSON.stringify(describe(button)) === JSON.stringify(press));
    if (!button) return null;
    const samples = { email: "vera@example.org", number: "1", url: location.href, text: "Test", textarea: "Test" };
    for (const field of [...button.form.elements].filter((field) => field.required)) {
      if (field.type === "radio" || field.type === "checkbox") field.checked = true;
      else if (!field.value && field.type in samples) field.value = samples[field.type];
    }
    const fields = new FormData(button.form, button);
    for (const [name, value] of Object.entries(typed)) fields.set(name, name === "file" ? new File([value], "list.csv") : value);
    const body = attribute(button, "enctype") === "multipart/form-data" ? fields : new URLSearchParams(fields);
    response = await fetch(press.action, { method: "POST", body, referrer: response.url, headers: { "accept-language": language } });
    page = await parse(response);
  }
  const searches = submitters().filter((button) => (attribute(button, "method") ?? "get") === "get");
  const links = [
    ...[...page.querySelectorAll("a[href]")].map((link) => own(link.getAttribute("href"))),
    ...searches.map((button) => `${own(attribute(button, "action")).split("?")[0]}?${new URLSearchParams(new FormData(button.form, button))}`),
  ];
  const result = { address: own(""), status: response.status, language: page.documentElement.lang, problem: problemOf(page), links: links.filter(Boolean), buttons: posting().map(describe) };
  // What is meant for engineers is folded away, or is a command or a link to copy.
  page.querySelectorAll("script, template, details.technical, details [data-technical], copy-text, datalist").forEach((part) => part.remove());
  const [walker, texts] = [page.createTreeWalker(page.documentElement, 4), []];
  while (walker.nextNode()) texts.push(walker.currentNode.data.trim());
  // One text leaves the browser much faster than many small values.
  return JSON.stringify({ ...result, template: response.headers.get("spalla-template"), texts: [...new Set(texts.filter(Boolean))] });
}

export class Reader {
  static async of(page) {
    // A page without live updates, which would keep the gateway busy.
    await page.open("/ui/elements/hold-button.js");
    return Object.assign(new Reader(), { page });
  }

  async read(request) {
    for (let attempt = 1; ; attempt++) {
      const page = JSON.parse(await this.page.evaluate(read, { language: "en", ...request }));
      if (page?.template) templates.add(page.template);
      if (!BUSY.includes(page?.status) || attempt === ATTEMPTS_MAX) return page;
      await sleep(1000 * attempt);
    }
  }

  // A page in English, and also in German unless all its texts have been read in German before.
  async readBoth(address) {
    const english = await this.read({ address });
    const texts = english.texts.map((text) => `${english.template} ${text.replace(/\d+/g, "0")}`);
    if (english.status >= 400 || texts.every((text) => translated.has(text))) return [english];
    texts.forEach((text) => translated.add(text));
    const german = await this.read({ address, language: "de" });
    if (german.template && german.language !== "de") throw new Error(`${address} is not in German`);
    return [english, german];
  }

  // Sends the first form of a page with such an action.
  async send(address, typed, action = /./) {
    const { buttons } = await this.read({ address });
    const press = buttons.find((button) => action.test(button.action));
    if (!press) throw new Error(`${address} has no form for ${action}`);
    return this.read({ address, press, typed });
  }

  // The question about a form's effects on access. The gateway asks it of no script in a page, so the form is sent from outside.
  async askFirst(address, form) {
    const response = await this.page.request.post(this.page.interface + address, { form, headers: { "sec-fetch-site": "same-origin" } });
    const template = response.headers()["spalla-template"];
    if (template) templates.add(template);
    const html = await response.text();
    if (!html.includes('name="effects_confirmed"')) throw new Error(`${address} has not asked: ${response.status()}`);
    const text = await this.page.evaluate((html) => new DOMParser().parseFromString(html, "text/html").querySelector("main").textContent, html);
    return { address, status: response.status(), problem: "", texts: text.split("\n").map((line) => line.trim()) };
  }

  // The pages that links lead to from `starts`, `examples` of each kind. It follows the links that match `to`, on pages that match `within`.
  async walk({ starts, within = /./, to = /./, examples = 1 }) {
    const [seen, counts, pages] = [new Set(starts), new Map(), []];
    const waiting = starts.map((address) => ({ address }));
    const isWanted = (address) => {
      const kinds = kindsOf(address);
      if (seen.has(address) || !to.test(address) || kinds.every((kind) => counts.get(kind) >= examples)) return false;
      seen.add(address);
      kinds.forEach((kind) => counts.set(kind, (counts.get(kind) ?? 0) + 1));
      return true;
    };
    const follow = async ({ address, from }) => {
      const versions = await this.readBoth(address);
      // Life in the demo goes on, so the link may be gone by now.
      const isGone = from && versions.some(({ status }) => status === 404) && !(await this.read({ address: from })).links.includes(address);
      return isGone ? [] : versions.map((page) => ({ ...page, from }));
    };
    while (waiting.length > 0) {
      for (const page of (await Promise.all(waiting.splice(0, AT_ONCE).map(follow))).flat()) {
        pages.push(page);
        // The chapters of the manual have a test of their own.
        if (page.status >= 400 || page.address.startsWith("/help/") || !within.test(page.address)) continue;
        waiting.push(...page.links.filter(isWanted).map((address) => ({ address, from: page.address })));
      }
    }
    return pages;
  }

  // Presses each kind of button on these pages once, if its page still offers it. The answers are in `language`.
  async pressAll(pages, except, language = "en") {
    const [seen, answers] = [new Set(), []];
    const offered = pages.filter((page) => page.language === "en").flatMap(({ address, buttons }) => buttons.map((press) => ({ address, press })));
    const ends = ({ press }) => Number(ENDING.test(press.action));
    for (const { address, press } of offered.sort((one, other) => ends(one) - ends(other))) {
      if (!press.action || except.test(press.action) || except.test(address)) continue;
      // All pages delete through one address, and all ready flows have the same buttons for a building.
      const target = press.action === "/delete" ? address.split("?")[0] : press.action.replace(/^\/flows\/settings\/.*\?/, "/flows/settings?");
      const [kind, button] = [`${kindsOf(target)} ${press.label}`, `${target} ${press.label}`];
      if (seen.has(kind) || seen.has(button)) continue;
      seen.add(button);
      const answer = await this.read({ address, press, language });
      if (!answer) continue;
      seen.add(kind);
      // The button may have chosen a language.
      await this.page.context().clearCookies({ name: "spalla_language" });
      if (answer.address.startsWith("/login")) throw new Error(`“${press.label}” (${press.action}) has ended the session`);
      answers.push({ ...answer, from: `“${press.label}” (${press.action}) on ${address}` });
    }
    return answers;
  }
}
