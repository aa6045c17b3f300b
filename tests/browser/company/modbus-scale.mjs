// A weighbridge with Modbus TCP on loopback. Its weight is in two input registers, and a discrete input is on while the weight is stable.

import { EventEmitter, once } from "node:events";
import { createServer } from "node:net";

const READ_DISCRETE_INPUTS = 2;
// Both requests that it knows have this length.
const REQUEST_LEN = 12;

export const SCALE_PROFILE = `
kind: profile
name: modbus-scale
version: 1
title: Weighbridge on Modbus
capabilities: [ { id: scale, type: sensor, state: { weight-stable: {}, kg: { unit: kg } } } ]
driver:
  protocol: modbus
  poll_ms: 100
  reads:
    weight-stable: { table: discrete, register: 0 }
    kg: { table: input, register: 0, data_type: uint32, word_order: high-first }`;

export async function modbusScale() {
  const [state, reads, sockets] = [{ kg: 0, isStable: false }, new EventEmitter(), new Set()];

  function answer(request) {
    const isFlag = request[7] === READ_DISCRETE_INPUTS;
    const data = Buffer.alloc(isFlag ? 1 : 4);
    data.writeUIntBE(isFlag ? Number(state.isStable) : state.kg, 0, data.length);
    reads.emit(isFlag ? "isStable" : "kg");
    return Buffer.from([...request.subarray(0, 4), 0, 3 + data.length, request[6], request[7], data.length, ...data]);
  }

  const server = createServer((socket) => {
    sockets.add(socket.on("error", () => {}));
    socket.on("readable", () => {
      for (let request; (request = socket.read(REQUEST_LEN))?.length === REQUEST_LEN; ) socket.write(answer(request));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");

  return {
    address: `127.0.0.1:${server.address().port}`,
    // Makes one change after the other, each when the gateway has read the one before twice.
    async shows(...changes) {
      for (const change of changes) {
        Object.assign(state, change);
        for (const name of [...Object.keys(change), ...Object.keys(change)]) await once(reads, name, { signal: AbortSignal.timeout(30_000) });
      }
    },
    stop() {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}
