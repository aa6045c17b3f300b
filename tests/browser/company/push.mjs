// A push service on loopback. The package `http_ece`, by an author of RFC 8291, decrypts its messages, and Node.js verifies their tokens.

import assert from "node:assert/strict";
import { createECDH, createPublicKey, randomBytes, verify } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { decrypt } from "http_ece";
import { until } from "../demo.mjs";

export class PushService {
  // By path.
  subscriptions = new Map();
  problems = [];

  static async start() {
    const service = new PushService();
    service.server = createServer(async (request, response) => {
      try {
        response.writeHead(service.#receive(request, await buffer(request))).end();
      } catch (error) {
        service.problems.push(error.message);
        response.writeHead(400).end();
      }
    });
    await once(service.server.listen(0, "127.0.0.1"), "listening");
    service.origin = `http://127.0.0.1:${service.server.address().port}`;
    return service;
  }

  stop() {
    this.server.close();
    this.server.closeAllConnections();
  }

  #receive({ url, headers }, body) {
    const subscription = this.subscriptions.get(url);
    if (!subscription) return 410;
    const [, token, key] = headers.authorization.match(/^vapid t=(\S+), k=(\S+)$/);
    assert.equal(key, subscription.serverKey);
    const [header, claims, signature] = token.split(".");
    const point = Buffer.from(key, "base64url");
    const [x, y] = [point.subarray(1, 33), point.subarray(33)].map((part) => part.toString("base64url"));
    const signer = createPublicKey({ key: { kty: "EC", crv: "P-256", x, y }, format: "jwk" });
    assert.ok(verify("sha256", Buffer.from(`${header}.${claims}`), { key: signer, dsaEncoding: "ieee-p1363" }, Buffer.from(signature, "base64url")));
    const { aud, exp } = JSON.parse(Buffer.from(claims, "base64url"));
    const lifetime = exp - Date.now() / 1000;
    assert.deepEqual([aud, lifetime > 0 && lifetime <= 86_400, headers["content-encoding"], headers.ttl > 0], [this.origin, true, "aes128gcm", true]);
    const text = decrypt(body, { version: "aes128gcm", privateKey: subscription.ecdh, authSecret: subscription.auth });
    subscription.messages.push({ ...JSON.parse(text), urgency: headers.urgency });
    return 201;
  }

  // Chromium's own push service is on the internet, so this one takes its place in `PushManager`. Returns the browser's inbox.
  async attach(page) {
    const phone = { path: null, messages: [], next: (title) => this.#next(phone, title) };
    await page.exposeFunction("testPush", (action, serverKey) => {
      if (action === "end") this.subscriptions.delete(phone.path);
      if (action !== "start") return this.subscriptions.has(phone.path);
      const [ecdh, auth] = [createECDH("prime256v1"), randomBytes(16)];
      phone.path = `/${randomBytes(8).toString("hex")}`;
      this.subscriptions.set(phone.path, { ecdh, auth, serverKey, messages: phone.messages });
      return { endpoint: this.origin + phone.path, keys: { p256dh: ecdh.generateKeys("base64url"), auth: auth.toString("base64url") } };
    });
    await page.addInitScript(() => {
      /* global testPush */
      Notification.requestPermission = async () => "granted";
      PushManager.prototype.getSubscription = async () => ((await testPush("exists")) ? { unsubscribe: () => testPush("end") } : null);
      PushManager.prototype.subscribe = async ({ applicationServerKey }) => {
        const subscription = await testPush("start", applicationServerKey);
        return { toJSON: () => subscription };
      };
    });
    return phone;
  }

  async #next({ messages }, title) {
    const message = await until(`a push message ${title}`, async () => messages.find((one) => title.test(one.title))).catch((error) => {
      throw new Error(`${error.message}\n${JSON.stringify([messages, this.problems])}`);
    });
    return messages.splice(messages.indexOf(message), 1)[0];
  }
}
