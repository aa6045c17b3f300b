// What a flow can name in this installation, read from the public API. Whatever the user may not read stays empty.

import { request } from "../yaml-editor.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {{ name: string, title: string, connector: string, operations: Record<string, Value> }} Connection */

// A list to choose from is of no use beyond this length.
const PAGE_SIZE = 1000;
const PAGES_MAX = 3;

export class Installation {
  /** The arguments of each function of the catalogue, as a JSON Schema with its title. @type {Map<string, Value>} */
  functions = new Map();
  /** Rows of the API, by the name of their list. @type {Record<string, Value[]>} */
  lists = { roles: [], people: [], devices: [], pools: [], areas: [], flows: [], registers: [] };
  /** @type {Map<string, Value>} */
  profiles = new Map();
  /** @type {Connection[]} */
  connections = [];
  /** The values of the settings of the opened flow, in the user's building. @type {Record<string, Value>} */
  settings = {};
  /** The texts of ready flows in the language of the page, by their English text. @type {Map<string, string>} */
  translations = new Map();

  /** What the titles of cards need. */
  async loadTitles() {
    await Promise.all([this.#loadRegisters(), this.#loadFunctions(), this.#loadTranslations()]);
  }

  /**
   * @param {string} flow `namespace/name`, or empty for a new flow.
   * @param {string} site
   */
  async load(flow, site) {
    const lists = ["roles", "people", "devices", "pools", "areas", "flows"].map(async (name) => (this.lists[name] = await readList(name)));
    await Promise.all([...lists, this.loadTitles(), this.#loadConnections(), this.#loadSettings(flow, site)]);
    const profiles = new Set(this.lists.devices.map((device) => device.profile));
    await Promise.all([...profiles].map(async (name) => this.profiles.set(name, (await request(`/api/v1/resources/profile/${name}`))?.data)));
  }

  /** Differs if forms would offer something else. The states of devices and the numbers of runs are not part of it. */
  fingerprint() {
    const names = Object.values(this.lists).map((rows) => rows.map(({ id, name, title, fields }) => [id, name, title, fields]));
    return JSON.stringify([names, this.connections, this.settings]);
  }

  /**
   * The commands, events or readings of a device, by name.
   * @param {string | undefined} id Without one, of all devices.
   * @param {"commands" | "events" | "state"} part
   * @returns {Record<string, Value>}
   */
  abilities(id, part) {
    const profiles = id === undefined ? [...this.profiles.values()] : [this.profiles.get(this.lists.devices.find((device) => device.id === id)?.profile)];
    return Object.assign({}, ...profiles.flatMap((profile) => profile?.capabilities ?? []).map((capability) => capability[part]));
  }

  async #loadRegisters() {
    this.lists.registers = (await request("/api/v1/registers"))?.data ?? [];
  }

  async #loadTranslations() {
    const { lang } = document.documentElement;
    if (lang !== "en") this.translations = new Map(Object.entries((await request(`/ui/words/library.${lang}.json`)) ?? {}));
  }

  async #loadFunctions() {
    const schema = await request("/flows/schema");
    for (const [key, definition] of Object.entries(schema?.definitions ?? {})) {
      if (key.startsWith("with.")) this.functions.set(key.slice(5), { ...withoutExpressions(definition), title: definition.description.replace(/^.*?: |\.$/g, "") });
    }
  }

  async #loadConnections() {
    const rows = (await request("/api/v1/operations"))?.data ?? [];
    this.connections = rows.map((/** @type {Value} */ { name, title, connector, product, operations = [] }) => ({
      name,
      title: title || (name === connector ? product : `${product} (${name})`),
      connector,
      operations: Object.fromEntries(operations.map((/** @type {Value} */ operation) => [operation.function.split(".")[1], operation])),
    }));
  }

  /**
   * @param {string} flow
   * @param {string} site
   */
  async #loadSettings(flow, site) {
    const answer = flow ? await request(`/api/v1/flows/${flow}/settings?${new URLSearchParams({ site })}`) : null;
    for (const { name, value, inherited } of answer?.data.settings ?? []) this.settings[name] = value ?? inherited;
  }
}

/** @param {string} path */
async function readList(path) {
  const rows = [];
  const query = new URLSearchParams({ limit: String(PAGE_SIZE) });
  for (let page = 0; page < PAGES_MAX; page++) {
    const answer = await request(`/api/v1/${path}?${query}`);
    rows.push(...(answer?.data ?? []));
    if (!answer?.next) break;
    query.set("after", answer.next);
  }
  return rows;
}

/**
 * The schema for editors allows an expression in place of each value.
 * @param {Value} schema
 * @returns {Value}
 */
function withoutExpressions(schema) {
  const plain = { ...(schema.anyOf?.[1]?.$ref === "#/definitions/expression" ? schema.anyOf[0] : schema) };
  if (plain.items) plain.items = withoutExpressions(plain.items);
  if (plain.properties) plain.properties = Object.fromEntries(Object.entries(plain.properties).map(([name, one]) => [name, withoutExpressions(one)]));
  return plain;
}
