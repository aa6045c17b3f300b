// A reader of libosdp with a relay, in install mode, on a pseudo-terminal.

import { execFile, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { until } from "../demo.mjs";

const path = (name) => new URL(`../../../${name}`, import.meta.url).pathname;

function wiegand(number, length) {
  const bits = number.toString(2).padStart(length, "0");
  const parity = (half) => half.replaceAll("0", "").length % 2;
  return `${parity(bits.slice(0, length / 2))}${bits}${1 - parity(bits.slice(length / 2))}`;
}

export async function osdpReader() {
  await promisify(execFile)(path("tests/hardware/run.sh"), ["install"]);
  const args = [path("tests/hardware/counterparts/osdp_bus.py"), "serial", "install"];
  const child = spawn(path("target/hardware/venv/bin/python"), args, { stdio: ["pipe", "pipe", "inherit"] });
  const lines = [];
  createInterface(child.stdout).on("line", (line) => lines.push(JSON.parse(line)));
  await until("the reader starts", async () => lines.length > 0);
  const order = (text) => child.stdin.write(`0 ${text}\n`);
  return {
    port: lines[0].port,
    card: (facility, number) => order(`card ${wiegand(facility * 65536 + number, 24)}`),
    // A short code, as readers of QR codes report it.
    code: (digits) => order(`card ${wiegand(Number(digits), 32)}`),
    keys: (keys) => order(`keys ${keys}`),
    get pulses() {
      return lines.filter((line) => line.control === 5).length;
    },
    stop: () => child.kill(),
  };
}

// Goes through "Add a door" until lock and reader are connected, and stays on that page. `base`: the address of the gateway.
export async function addOsdpDoor(page, base, title, reader, encoding = "") {
  await page.goto(`${base}/doors/new`);
  await page.fill("#title", title);
  await page.selectOption("#profile", "osdp-door");
  await page.selectOption("#reader", "osdp-reader");
  await page.getByRole("button", { name: "Add the door" }).click();
  await page.getByText("For example /dev/ttyUSB0").waitFor();
  await page.fill("[name='profile.port']", reader.port);
  await page.selectOption("#encoding", encoding);
  await page.getByRole("button", { name: "Add the door" }).click();
  await page.getByText("The reader answers, and needs a key.").first().waitFor();
  await page.getByRole("button", { name: "Install a key" }).click();
  await page.locator("door-checks").getByText("Connected", { exact: true }).nth(1).waitFor();
}
