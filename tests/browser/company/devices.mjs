// Devices that speak the topics and payloads of their profiles. A door counts how often it has opened.

import { setTimeout as sleep } from "node:timers/promises";
import mqtt from "mqtt";

// The same card or pass causes no second opening in the first half of a strike's pulse of three seconds.
const REPEAT_TIME = 1_600;

// By profile: what a device subscribes to, what it says when it connects, and how it answers. `answer` returns whether it has opened.
const PROFILES = {
  "shelly-strike": ({ name }, send) => {
    const prefix = `shelly-${name}`;
    const status = (output) => send(`${prefix}/status/switch:0`, { id: 0, source: "MQTT", output });
    return {
      topic: `${prefix}/rpc`,
      greet: () => Promise.all([send(`${prefix}/online`, true), status(false), send(`${prefix}/status/input:0`, { id: 0, state: false })]),
      answer(text) {
        const { id, src, method, params } = JSON.parse(text);
        send(`${src}/rpc`, { id, src: `shellyplus1-${name}`, dst: src, result: { was_on: false } });
        status(params.on).then(() => params.toggle_after && status(false));
        return method === "Switch.Set" && params.on;
      },
    };
  },
  // `device.setInput` moves the contact of the panel.
  "shelly-fire-input": (device, send) => {
    const prefix = `shelly-${device.name}`;
    let state = false;
    device.setInput = (isClosed) => {
      state = isClosed;
      return send(`${prefix}/events/rpc`, { method: "NotifyStatus", params: { ts: 12.5, "input:0": { id: 0, state } } });
    };
    return {
      topic: `${prefix}/rpc`,
      greet: () => send(`${prefix}/online`, true),
      answer(text) {
        const { id, src } = JSON.parse(text);
        send(`${src}/rpc`, { id, src: `shellyplusi4-${device.name}`, dst: src, result: { id: 0, state } });
        return false;
      },
    };
  },
  "tasmota-strike": ({ name }, send) => ({
    topic: `cmnd/${name}/#`,
    greet: () => Promise.all([send(`tele/${name}/LWT`, "Online"), send(`stat/${name}/POWER`, "OFF")]),
    answer(text) {
      const opens = text.endsWith("Power1 ON");
      for (const POWER of opens ? ["ON", "OFF"] : ["OFF"]) send(`stat/${name}/RESULT`, { POWER }), send(`stat/${name}/POWER`, POWER);
      return opens;
    },
  }),
};

function native({ id }, send) {
  return {
    topic: `spalla/v1/${id}/command`,
    greet: async () => {},
    answer(text) {
      const command = JSON.parse(text);
      send(`spalla/v1/${id}/ack`, { id: command.id, status: "done" });
      return ["open", "unlock"].includes(command.name);
    },
  };
}

export class Device {
  openings = 0;
  // By card or pass.
  openedAt = new Map();

  static async connect({ id, profile, password, port }) {
    const device = Object.assign(new Device(), { id, name: id.split("/")[1] });
    device.client = await mqtt.connectAsync({ host: "127.0.0.1", port, username: id, password, clientId: id });
    const send = (topic, payload) => device.client.publishAsync(topic, typeof payload === "string" ? payload : JSON.stringify(payload), { qos: 1 });
    const firmware = (PROFILES[profile] ?? native)(device, send);
    device.client.on("message", (_topic, payload) => (device.openings += Number(firmware.answer(payload.toString()))));
    device.event = (name, data) => send(`spalla/v1/${id}/event/${name}`, data);
    device.topic = firmware.topic;
    await device.client.subscribeAsync(firmware.topic, { qos: 1 });
    await firmware.greet();
    // As firmware does, it tries again when a gateway is not ready. The client subscribes again by itself.
    device.client.options.reconnectOnConnackError = true;
    device.client.on("error", () => {});
    device.client.on("connect", () => firmware.greet().catch(() => {}));
    return device;
  }

  // Its gateway is gone. Returns when it gets its commands from the one at this port.
  async moveTo(port) {
    const connected = new Promise((resolve) => this.client.once("connect", resolve));
    this.client.options.port = port;
    await connected;
    // The client does not send a subscription that it has made before, so nothing would be awaited.
    await this.client.unsubscribeAsync(this.topic);
    await this.client.subscribeAsync(this.topic, { qos: 1 });
  }

  // For a reader. The gateway acknowledges after it has decided.
  show(token) {
    return this.event("presented", { token });
  }

  // For a door. Returns when this card or pass can open it again.
  async readyFor(medium) {
    const left = (this.openedAt.get(medium) ?? 0) + REPEAT_TIME - Date.now();
    if (left > 0) await sleep(left);
  }

  stop() {
    return this.client.endAsync(true);
  }
}
