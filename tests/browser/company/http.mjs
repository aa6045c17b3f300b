// Reads pages and sends their forms with the session of a browser, but without it. That costs a fraction of loading and drawing them.

import assert from "node:assert/strict";
import { load } from "cheerio";

const LANGUAGE = { "accept-language": "en-GB" };

async function parse(page, response) {
  if (response.status() === 500) page.reportFailure(response.url());
  const $ = load(await response.text());
  $("script, template").remove();
  return Object.assign($, { url: response.url(), status: response.status() });
}

// The text of elements, with one space between words.
export const textOf = (elements) => elements.text().replace(/\s+/g, " ").trim();

// Returns the page as a function of cheerio, which selects elements. What the browser shows stays as it is.
export async function read(page, path) {
  // As a browser does, it asks again if the gateway closes an idle connection at that moment.
  return parse(page, await page.request.get(page.addressOf(path), { headers: LANGUAGE, maxRetries: 1 }));
}

// Sends the form that has the first of `values`, and returns the page that confirms it. A person must be able to enter each of `values`;
// an array has all ticked boxes of its name. `unseen` is sent besides.
export async function submit(page, path, values, unseen = {}) {
  const $ = await read(page, path);
  const form = $(`main form[method=post]:has([name='${Object.keys(values)[0]}'])`);
  const fields = fieldsOf($, form, path);
  for (const [name, value] of Object.entries(values)) {
    fields.delete(name);
    for (const one of [value].flat()) fields.append(name, valueOf($, form.find(`[name='${name}']`), name, one));
  }
  for (const [name, value] of Object.entries(unseen)) fields.set(name, value);
  return post(page, $, form, fields);
}

// Presses the button with this text on a page that was read, and returns the page that confirms it.
export function press(page, $, label) {
  const form = $(`main form[method=post]:has(button:contains('${label}'))`);
  return post(page, $, form, fieldsOf($, form, label));
}

function fieldsOf($, forms, what) {
  assert.ok(forms.length > 0, `no form for ${what}: ${textOf($("main"))}`);
  return new URLSearchParams(forms.first().serializeArray().map(({ name, value }) => [name, value]));
}

// What a control sends for a text that is typed, or for the value or the label of a choice.
function valueOf($, controls, name, text) {
  assert.ok(controls.length > 0, `${$.url} has no field ${name}`);
  const choices = controls.find("option").add(controls.filter("[type=checkbox], [type=radio]"));
  if (choices.length === 0) return text;
  const chosen = choices.filter((_, choice) => $(choice).attr("value") === text || textOf($(choice)) === text);
  assert.ok(chosen.length > 0, `${$.url} does not offer ${text} for ${name}`);
  return chosen.attr("value");
}

async function post(page, $, forms, fields) {
  fields.set("effects_confirmed", "yes");
  const headers = { ...LANGUAGE, "content-type": "application/x-www-form-urlencoded", "sec-fetch-site": "same-origin", referer: $.url };
  const action = new URL(forms.attr("action") ?? "", $.url).href;
  const answer = await parse(page, await page.request.post(action, { headers, data: fields.toString() }));
  const isRefused = answer.status !== 200 || answer("main [aria-invalid=true], main [data-problem]").length > 0;
  assert.ok(!isRefused, `${action} has answered ${answer.status}: ${textOf(answer("main"))}`);
  return answer;
}
