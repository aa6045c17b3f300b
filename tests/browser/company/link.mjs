// The connection from one gateway to another, which can be slow or cut.

import { connect, createServer } from "node:net";

export class Link {
  sockets = new Set();
  isCut = false;

  // `delay`: milliseconds in each direction.
  static async open(port, delay) {
    const link = new Link();
    link.server = createServer((near) => {
      if (link.isCut) return near.destroy();
      const far = connect(port, "127.0.0.1");
      for (const [from, to] of [[near, far], [far, near]]) {
        link.sockets.add(from.setNoDelay());
        from.on("data", (bytes) => setTimeout(() => to.write(bytes), delay));
        from.on("error", () => {});
        from.on("close", () => (link.sockets.delete(from), setTimeout(() => to.destroy(), delay)));
      }
    });
    await new Promise((resolve) => link.server.listen(0, "127.0.0.1", resolve));
    link.port = link.server.address().port;
    return link;
  }

  cut(isCut = true) {
    this.isCut = isCut;
    if (isCut) for (const socket of this.sockets) socket.destroy();
  }

  stop() {
    this.cut();
    this.server.close();
  }
}
