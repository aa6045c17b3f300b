// Ports for the programs of a test, while other test files run at the same time.

import { createServer } from "node:net";

// Above the last port that browsers refuse, and below those of the demo and those that the system gives to connections.
const [FIRST, END] = [10_100, 12_000];
const BLOCK = 20;

function listen(port) {
  return new Promise((resolve) => {
    const server = createServer().on("error", () => resolve(null));
    server.listen(port, "127.0.0.1", () => resolve(server.unref()));
  });
}

const close = (server) => new Promise((resolve) => (server ? server.close(resolve) : resolve()));

// The first of `count` consecutive free ports. This process keeps the port before them open, so that no other test takes those of a
// gateway that is stopped.
export async function freePorts(count) {
  if (count >= BLOCK) throw new Error(`a block has ${BLOCK - 1} ports, not ${count}`);
  for (let block = FIRST; block < END; block += BLOCK) {
    const reservation = await listen(block);
    if (!reservation) continue;
    const servers = await Promise.all(Array.from({ length: count }, (_, at) => listen(block + 1 + at)));
    await Promise.all(servers.map(close));
    if (servers.every(Boolean)) return block + 1;
  }
  throw new Error(`no ${count} consecutive free ports from ${FIRST} to ${END}`);
}
