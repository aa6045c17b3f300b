// The controls of `call: http`, for a system that has no connector.

import { checkbox, labelled, line, required, select } from "./controls.js";
import { make, word } from "./page.js";
import { OPENS } from "./steps.js";
import { namedValues } from "./task-controls.js";
import { textWithFields } from "./text-control.js";
import { isObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./step-form.js").Form} Form */

const METHODS = ["get", "post", "put", "patch", "delete"];
const SCHEMES = ["bearer", "basic", "digest", "oauth2"];

/**
 * @param {Form} form
 * @returns {{ main: HTMLElement[], more: HTMLElement[] }}
 */
export function httpControls(form) {
  const given = form.step.main.with ?? {};
  const method = form.bindMain(["with", "method"], word("argument-method"));
  const methods = METHODS.map((value) => ({ value, title: word(`method-${value}`) }));
  const address = textWithFields(required(form.bindMain(["with", "endpoint", ...(isObject(given.endpoint) ? ["uri"] : [])], word("argument-endpoint"))), form);
  address.dataset.argument = "endpoint";
  const values = (/** @type {string} */ name) => namedValues(form, ["with", name], word(`http-${name}`));
  const hasBody = given.body !== undefined || !["get", "delete"].includes(String(given.method).toLowerCase());
  const opens = checkbox(form.bindMain(["metadata", OPENS], word("http-opens")));
  return {
    main: [labelled(method, select(method, methods, { empty: null })), address, ...loginControls(form), values(hasBody ? "body" : "query")],
    more: [...(hasBody ? [values("query")] : []), values("headers"), opens],
  };
}

/**
 * A password is never typed here: every reader of the flow would see it. The flow names a secret of the gateways.
 * @param {Form} form
 */
function loginControls(form) {
  const login = form.step.main.with?.endpoint?.authentication;
  const scheme = SCHEMES.find((one) => typeof login?.[one]?.use === "string");
  /** @type {(chosen: string | undefined, secret: string, how?: import("./step-form.js").Edit) => boolean} */
  const write = (chosen, secret, how) => form.change((text, step) => {
    const { endpoint = "" } = step.main.with ?? {};
    const uri = isObject(endpoint) ? endpoint.uri : endpoint;
    const former = Object.values(endpoint.authentication ?? {})[0]?.use;
    const changed = text.set([...step.mainPath, "with", "endpoint"], chosen ? { uri, authentication: { [chosen]: { use: secret } } } : uri);
    const isUsed = (/** @type {string} */ name) => name !== former || JSON.stringify(changed.value).includes(`"use":${JSON.stringify(name)}`);
    const secrets = [...new Set([...(changed.value.use?.secrets ?? []), ...(chosen && secret ? [secret] : [])])].filter(isUsed);
    return changed.set(["use", "secrets"], secrets.length > 0 ? secrets : undefined);
  }, how);
  const currentSecret = () => /** @type {HTMLInputElement | null} */ (document.querySelector("#step-secret"))?.value ?? "";
  const kind = { id: "step-login", label: word("http-login"), value: scheme ?? login, write: (/** @type {Value} */ chosen) => !isObject(chosen) && write(chosen, currentSecret()) };
  const kinds = labelled(kind, select(kind, SCHEMES.map((value) => ({ value, title: word(`login-${value}`) })), { empty: word("no-register"), current: word("login-own") }));
  if (!scheme) return [kinds];
  const secret = { id: "step-secret", label: word("http-secret"), value: login[scheme].use, write: (typed = "") => write(scheme, typed, { typedIn: "step-secret" }) };
  return [kinds, labelled(secret, line(secret), make("p", { class: "hint" }, word("http-secret-hint")))];
}
