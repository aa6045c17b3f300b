// Ways to log in besides a password.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { promisify } from "node:util";
import { PROGRAM, until } from "./demo.mjs";
import { freePorts } from "./ports.mjs";
import { startProvider } from "./provider.mjs";
import { Gateway } from "./single-gateway.mjs";

// Above the ports of the demo, and below those that the system gives to connections.
const PROVIDER_PORT = 31411;

const folder = mkdtempSync(join(tmpdir(), "spalla-login-"));

let gateway;
// Unlike `gateway.address`, it has a name, which passkeys and single sign-on need.
let named;
let pages = [];
before(async () => {
  writeFileSync(join(folder, "secret"), "test-secret", { mode: 0o600 });
  gateway = await Gateway.start({
    SPALLA_SINGLE_SIGN_ON__ISSUER: `http://127.0.0.1:${PROVIDER_PORT}`,
    SPALLA_SINGLE_SIGN_ON__CLIENT_ID: "spalla",
    SPALLA_SINGLE_SIGN_ON__CLIENT_SECRET_FILE: join(folder, "secret"),
    SPALLA_SINGLE_SIGN_ON__TITLE: "Log in with Acme",
    SPALLA_SINGLE_SIGN_ON__SCOPES: '["openid", "email", "profile", "groups"]',
    SPALLA_SINGLE_SIGN_ON__ROLES: '{guards=["guard"]}',
  });
  named = gateway.address.replace("127.0.0.1", "localhost");
  await gateway.api("/apply", "{ kind: person, id: gus@example.com, name: Gus Guard, roles: [ guard ] }");
});
after(async () => {
  await gateway?.stop();
  rmSync(folder, { recursive: true });
});

afterEach(async () => {
  const problems = pages.flatMap((page) => page.problems);
  await Promise.all(pages.map((page) => page.context().close()));
  pages = [];
  assert.deepEqual(problems, []);
});

async function as(person) {
  const page = await gateway.as(`${person}@example.com`);
  pages.push(page);
  return page;
}

test("a person logs in a machine without a browser", async (t) => {
  const page = await as("gus");
  const options = { env: { ...process.env, HOME: gateway.folder, XDG_CONFIG_HOME: join(gateway.folder, "cli"), USER: "gus" }, cwd: gateway.folder };
  const login = spawn(PROGRAM, ["login", "--api", gateway.address], { ...options, stdio: ["ignore", "pipe", "pipe"] });
  t.after(() => login.kill());
  const ended = new Promise((resolve) => login.on("exit", resolve));
  const code = await new Promise((resolve, reject) => {
    let text = "";
    login.stderr.on("data", (part) => {
      text += part;
      const code = text.match(/[A-Z]{4}-[A-Z]{4}/);
      if (code) resolve(code[0]);
    });
    ended.then(() => reject(new Error(text)));
  });

  await page.goto(`/machine?code=${code}`);
  assert.equal(await page.inputValue("#code"), "", "a link cannot fill in the code");
  await page.fill("#code", "XXXX-XXXX");
  await page.click("form.card button.primary");
  assert.match(await page.textContent(".banner.bad"), /not valid/);
  await page.fill("#code", code.toLowerCase());
  await page.click("form.card button.primary");
  await page.locator("button[name=allow][value=true]").waitFor();
  assert.match(await page.textContent("main"), /gus@/);
  assert.match(await page.textContent(".banner.warn"), /refuse/);
  await page.click("button[name=allow][value=true]");
  await page.waitForURL(/done=machine-allowed/);

  assert.equal(await ended, 0);
  const whoami = await promisify(execFile)(PROGRAM, ["whoami", "--api", gateway.address], options);
  assert.match(whoami.stdout, /user:gus@example.com/);
});

async function logInAtProvider(page, name) {
  await page.fill("[name=login]", name);
  await page.fill("[name=password]", "any");
  await page.click("button[type=submit]");
  // The provider asks whether Spalla may see the data.
  await page.getByRole("button", { name: "Continue" }).click();
}

test("single sign-on: the provider says who it is and gives roles, and a password works without it", async () => {
  const page = await as("gus");
  await page.context().clearCookies();
  await page.goto(`${named}/login`);
  await page.click("a:has-text('Acme')");
  assert.match(await page.textContent(".banner.bad"), /cannot be reached.*log in with your password/);
  assert.equal(await page.locator("#password").count(), 1);

  const provider = await startProvider(PROVIDER_PORT, [named]);
  try {
    const logIn = async (name) => {
      await page.context().clearCookies();
      // After a failure, the gateway asks the provider again only after some seconds.
      await until("the page of the provider", async () => {
        await page.goto(`${named}/login?next=%2Faccount`);
        await page.click("a:has-text('Acme')");
        return page.url().startsWith(provider.issuer);
      });
      await logInAtProvider(page, name);
      await page.waitForURL((url) => url.origin === named);
    };
    await logIn("nora@example.com,others");
    assert.match(await page.textContent(".banner.bad"), /nora@example.com has no access/);
    await logIn("nora@example.com,guards");
    assert.equal(new URL(page.url()).pathname, "/account");
    assert.match(await page.textContent("dl.facts"), /nora@example.com[^]*Guard/);
    // Somebody else's login, as a link.
    await page.goto(`${named}/login/single-sign-on?state=foreign&code=foreign`);
    assert.match(await page.textContent(".banner.bad"), /started in another browser/);
  } finally {
    await provider.stop();
  }
});

test("single sign-on at a control plane gives the roles of the groups", async () => {
  const port = await freePorts(2);
  const mqtt = port + 1;
  const address = `http://localhost:${port}`;
  const provider = await startProvider(PROVIDER_PORT, [address]);
  const settings = join(folder, "control-plane.toml");
  writeFileSync(settings, `issuer = "${provider.issuer}"
client_id = "spalla"
client_secret_file = "${join(folder, "secret")}"
scopes = ["openid", "email", "profile", "groups"]
roles = { guards = ["viewer"], acme = ["acme:administrator"] }
`);
  const options = ["--data", join(folder, "cloud"), "--listen", `127.0.0.1:${port}`, "--mqtt", `127.0.0.1:${mqtt}`];
  const program = spawn(PROGRAM, ["cloud", "run", ...options, "--single-sign-on", settings, "--public-url", address], { stdio: "ignore" });
  const page = await as("gus");
  try {
    const logIn = async (name) => {
      await page.context().clearCookies();
      await until("the page of the provider", async () => {
        if (!(await page.goto(`${address}/login?next=%2Faccount`).catch(() => null))) return false;
        await page.click("a[href*='single-sign-on']");
        return page.url().startsWith(provider.issuer);
      });
      await logInAtProvider(page, name);
      await page.waitForURL((url) => url.origin === address);
    };
    await logIn("nora@example.com,others");
    assert.match(await page.textContent(".banner.bad"), /no access|no role/);
    await logIn("nora@example.com,guards");
    assert.match(await page.textContent("h1"), /nora@example.com/, await page.innerText("main"));
    assert.equal(await page.locator("nav a[href='/meshes']").count(), 0, "a viewer connects no meshes");
    await logIn("nora@example.com,acme");
    assert.equal(await page.locator("nav a[href='/meshes']").count(), 1);
  } finally {
    program.kill();
    await provider.stop();
  }
});

test("a person registers a passkey and logs in with it", async () => {
  const page = await as("gus");
  const browser = await page.context().newCDPSession(page);
  await browser.send("WebAuthn.enable");
  const options = { protocol: "ctap2", transport: "internal", hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
  const { authenticatorId } = await browser.send("WebAuthn.addVirtualAuthenticator", { options: { ...options, automaticPresenceSimulation: true } });

  // The session is valid for every address of the mesh; the cookie is not.
  const [session] = (await page.context().cookies()).filter((cookie) => cookie.name === "spalla_session");
  await page.context().addCookies([{ name: session.name, value: session.value, url: named }]);
  await page.goto(`${named}/account`);
  await page.click("#passkeys > summary");
  await page.fill("#passkey-name", "work phone");
  await page.click("passkey-button button");
  await page.waitForURL(/done=passkey-added/);
  assert.match(await page.textContent("#passkeys li"), /work phone/);

  const logIn = async () => {
    await page.context().clearCookies();
    await page.goto(`${named}/login?next=%2Faccount`);
    await page.click("passkey-button button");
  };
  await logIn();
  await page.waitForURL(`${named}/account`);
  assert.match(await page.textContent("dl.facts"), /gus@example.com/);

  await page.click("#passkeys li button");
  await page.waitForURL(/done=passkey-removed/);
  await logIn();
  await page.locator("passkey-button [role=alert]", { hasText: "not known here" }).waitFor();
  await browser.send("WebAuthn.removeVirtualAuthenticator", { authenticatorId });
});
