// A camera made of the recorded responses in the npm package onvif 0.6.2; its latest release no longer ships them. They name addresses of
// real networks, which are replaced by another loopback address. The check of the login, the id of the subscription, and the notifications
// on request are our own.
//
// usage: onvif_camera.mjs PORT PASSWORD
// input: `forget` (the subscription), `garble` (the next response), or `TOPIC OPERATION NAME VALUE`

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const [port, password] = process.argv.slice(2);
const dot = createRequire(`${process.env.COUNTERPARTS}/`)("dot");
const report = (fields) => console.log(JSON.stringify(fields));
const waiting = [];
let subscription = 0;
let garbles = false;

function recorded(name) {
  const template = readFileSync(`${process.env.COUNTERPARTS}/node_modules/onvif-responses/test/serverMockup/${name}.xml`, "utf8");
  const text = dot.template(template.replaceAll("Math.random() < 0.5", "true"))({ hostname: "127.0.0.2", port, pullPointUrl: "/pull?Idx=6" });
  return text.replace(/\/\/(\d+\.\d+\.\d+\.\d+|localhost)(:\d+)?/g, `//127.0.0.2:${port}`);
}

function answer(operation, body, url) {
  const field = (name) => body.match(new RegExp(`<${name}(?: [^>]*)?>([^<]*)`))?.[1] ?? "";
  if (operation === "GetSystemDateAndTime") return [200, recorded(operation)];
  const digest = createHash("sha1").update(Buffer.from(field("Nonce"), "base64")).update(field("Created") + password).digest("base64");
  // The day of the recorded clock.
  if (field("Password") !== digest || !field("Created").startsWith("2014-12-24T19:")) return [401, ""];
  if (operation === "GetCapabilities") return [200, recorded(operation)];
  if (operation === "CreatePullPointSubscription") {
    const id = `<wsa5:ReferenceParameters><m:Id xmlns:m="urn:maker">${++subscription}</m:Id></wsa5:ReferenceParameters>`;
    return [200, recorded(`events.${operation}`).replace("</wsa5:Address>", `$&${id}`)];
  }
  if (operation !== "PullMessages" || url !== "/pull?Idx=6" || Number(field("Id")) !== subscription) return [400, recorded("Error")];
  return [200, recorded(operation).replace("</tev:PullMessagesResponse>", `${waiting.splice(0).join("")}$&`)];
}

createServer(async (request, response) => {
  const body = (await request.toArray()).join("");
  const operation = body.match(/Body><(\w+)/)[1];
  const [status, text] = garbles ? [200, "<a><b></a>"] : answer(operation, body, request.url);
  garbles = false;
  report({ operation, status, body });
  response.writeHead(status).end(text);
}).listen(Number(port), "127.0.0.1", () => report({ port: `127.0.0.1:${port}` }));

for await (const line of createInterface(process.stdin)) {
  const [topic, operation, name, value] = line.split(" ");
  if (topic === "forget") subscription++;
  else if (topic === "garble") garbles = true;
  else {
    const message = `<tt:Message PropertyOperation="${operation}"><tt:Data><tt:SimpleItem Name="${name}" Value="${value}"/></tt:Data></tt:Message>`;
    waiting.push(`<wsnt:NotificationMessage><wsnt:Topic>${topic}</wsnt:Topic><wsnt:Message>${message}</wsnt:Message></wsnt:NotificationMessage>`);
  }
  report({ done: line });
}
process.exit();
