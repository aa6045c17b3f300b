// UniFi Access with one door and room for one visitor, whose QR code is `picture`.

import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

export async function unifiAccess() {
  const unifi = { door: "a".repeat(36), refuses: false, position: "close", picture: null };
  let visitors = [];
  const server = createServer(async (request, response) => {
    const [path, body] = [request.url.split("?")[0].replace("/api/v1/developer", ""), JSON.parse((await text(request)) || "{}")];
    if (unifi.refuses) return response.writeHead(401).end();
    if (path.includes("/download/")) return response.setHeader("content-type", "image/png").end(unifi.picture);
    if (body.last_name) visitors = [{ id: "v1", ...body }];
    const doors = [{ id: unifi.door, is_bind_hub: true, door_position_status: unifi.position }];
    const data = { "GET /visitors": visitors, "POST /visitors": visitors[0], "GET /doors": doors }[`${request.method} ${path}`];
    return response.setHeader("content-type", "application/json").end(JSON.stringify({ code: "SUCCESS", data }));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return Object.assign(unifi, { url: `http://127.0.0.1:${server.address().port}` });
}
