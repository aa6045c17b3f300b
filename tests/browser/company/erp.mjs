// Stand-ins for ERPNext and Zammad on loopback. They answer what the connectors send for orders, goods receipts and tickets.

import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

const TOKEN = "key:secret";
const NO_SUCH_THING = [404, { exc_type: "DoesNotExistError" }];

// `answer(method, url, body)` returns the status and the body of the response.
async function serve(prefix, answer) {
  const server = createServer(async (request, response) => {
    const sent = await text(request);
    const isKnown = request.headers.authorization === prefix + TOKEN;
    const [status, body] = isKnown ? answer(request.method, new URL(request.url, "http://127.0.0.1"), sent && JSON.parse(sent)) : [401, {}];
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, stop: () => server.close() };
}

// Each order has one line of flour, in tonnes. `refusals`: by order, why its receipts are refused.
export async function erpNext() {
  const [orders, refusals, receipts] = [new Map(), new Map(), []];

  function post({ docstatus, supplier_delivery_note: reference, items: [line] }) {
    const refusal = refusals.get(line.purchase_order);
    if (refusal) return [417, { exc_type: "ValidationError", _server_messages: JSON.stringify([JSON.stringify({ message: refusal })]) }];
    const name = `MAT-PRE-${String(receipts.length + 1).padStart(5, "0")}`;
    receipts.push({ name, supplier_delivery_note: reference, ...line });
    orders.get(line.purchase_order).items[0].received_qty += line.qty;
    return [200, { data: { name, docstatus, items: [line] } }];
  }

  function draft({ name, supplier, items: [line] }) {
    const item = { idx: 1, item_code: line.item_code, purchase_order: name, purchase_order_item: line.name, qty: line.qty - line.received_qty };
    return { doctype: "Purchase Receipt", __islocal: 1, docstatus: 0, supplier, items: [item] };
  }

  const server = await serve("token ", (method, { pathname, searchParams }, body) => {
    const [kind, name, id] = pathname.split("/").slice(2).map(decodeURIComponent);
    const order = orders.get(id ?? searchParams.get("source_name"));
    if (name === "frappe.auth.get_logged_user") return [200, { message: "spalla@mill.example" }];
    if (name === "Purchase Order" && order) return [200, { data: order }];
    if (kind === "method" && name.endsWith(".make_purchase_receipt") && order) return [200, { message: draft(order) }];
    if (name !== "Purchase Receipt") return NO_SUCH_THING;
    if (method === "POST") return post(body);
    const [, , reference] = JSON.parse(searchParams.get("filters")).find(([field]) => field === "supplier_delivery_note");
    return [200, { data: receipts.filter((receipt) => receipt.supplier_delivery_note === reference) }];
  });

  return {
    ...server,
    refusals,
    // Returns the number of a new order.
    order(supplier, tonnes) {
      const name = `PO-${1001 + orders.size}`;
      const items = [{ name: `line-${name}`, item_code: "FLOUR", item_name: "Wheat flour", qty: tonnes, received_qty: 0, uom: "Tonne" }];
      orders.set(name, { name, docstatus: 1, status: "To Receive and Bill", supplier, supplier_name: supplier, items });
      return name;
    },
    // The tonnes of each receipt of an order.
    received: (order) => receipts.filter((receipt) => receipt.purchase_order === order).map((receipt) => receipt.qty),
  };
}

export async function zammad() {
  const tickets = [];
  const server = await serve("Token token=", (_method, { pathname }, body) => {
    if (pathname === "/api/v1/users/me") return [200, { id: 3 }];
    if (pathname === "/api/v1/tickets/search") return [200, tickets.filter(({ title }) => title.includes(body.condition["ticket.title"].value))];
    if (pathname !== "/api/v1/tickets") return [404, {}];
    tickets.push({ id: tickets.length + 1, title: body.title });
    return [201, tickets.at(-1)];
  });
  return { ...server, tickets };
}

export async function addConnection(page, connector, name, parameters) {
  await page.open(`/connections/new?connector=${connector}&name=${name}`);
  for (const [parameter, value] of Object.entries(parameters)) await page.fill(`#parameter-${parameter}`, value);
  await page.fill("#secret-token", TOKEN);
  await page.locator("form.sections button.primary").click();
  await page.waitForURL((url) => url.pathname === `/connections/${name}`);
}
