# ERP and HRMS: Odoo 19 and later, JSON-2 API (https://www.odoo.com/documentation/19.0/developer/reference/external_api.html).
# Ran against: Odoo 19.0 with `readOrder` and `postReceipt`; the rest against recorded examples only.
# Secret: an API key; for employees, of a user with the right "Employees: Officer". It lasts three months at most: set `secret_expires`.
# For `readOrder` and `postReceipt`, the user needs "Purchase: User" and "Inventory: User".
# Odoo Online offers the API only with the plan "Custom".
kind: connector
name: odoo
version: 5
title: Odoo
parameters:
  url: { title: 'Address of Odoo, e.g. https://example.odoo.com' }
  database: { title: 'Name of the database, if the server has several', optional: true }
authentication: { bearer: { use: key } }
base: '{url}/json/2'
headers: { x-odoo-database: '{database}' }
check: { method: POST, path: /res.users/context_get, body: '{}' }
check_passed: type == "object" and length > 0 and .error == null
functions: |
  # The rules of goods receipts, the same for each ERP system. Their input is an order. Each of its lines also has `kg`, the weight of its
  # unit, and `step`, the smallest quantity that the system stores.
  def tidy: (. * 1000000 | round) / 1000000;
  def open_lines: if .released then [ .lines[] | select(.open != 0) ] else [] end;
  def summary:
    open_lines as $open
    | { id, open: ($open != []), status, supplier, supplierName,
        openKg: ($open | if length == 1 and .[0].kg and .[0].open then .[0].open * .[0].kg | tidy else null end),
        lines: [ .lines[] | { line, item, description, ordered, open, unit } ] };
  def receipt($id; $quantities):
    { id: $id, order: .id,
      lines: [ .lines[] | .line as $line | ([ $quantities[] | select(.line == $line) | .quantity ] | add) as $sum
        | select($sum) | { line, item, quantity: ($sum | tidy), unit } ] };
  def refuse($problem; $explanation): error({ problem: $problem, explanation: $explanation });
  def by_weight($kg; $lines):
    if ($lines | length) != 1 then refuse("wrong-line"; "order \(.id) has \($lines | length) open lines; state the quantity of each instead of a weight")
    elif $lines[0].kg == null then refuse("wrong-unit"; "\($lines[0].item) is ordered in \($lines[0].unit); state its quantity instead of a weight")
    else $lines[0] + { quantity: ($kg / $lines[0].kg) } end;
  def by_line($given; $lines):
    [ $lines[] | select(($given.line // .line) == .line and ($given.item // .item) == .item) ] as $found
    | ([ $given.line, $given.item | values ] | join(" ")) as $name
    | if $found == [] then refuse("wrong-line"; "order \(.id) has no open line \($name); open are: \([ $lines[].item ] | join(", "))")
      elif ($found | length) > 1 then refuse("wrong-line"; "order \(.id) has \($name) in the lines \([ $found[].line ] | join(", ")); state `line`")
      elif ($given.unit // $found[0].unit | ascii_downcase) != ($found[0].unit | ascii_downcase)
      then refuse("wrong-unit"; "\($found[0].item) is ordered in \($found[0].unit), not in \($given.unit); state the quantity in that unit")
      else $found[0] + { quantity: $given.quantity } end;
  def quantities($delivery; $lines):
    [ if $delivery.netKg then by_weight($delivery.netKg; $lines) else $delivery.lines[] as $given | by_line($given; $lines) end
      | ((.quantity / .step | round) * .step | tidy) as $quantity
      | if $quantity > 0 then { line, quantity: $quantity }
        else refuse("wrong-unit"; "the quantity of \(.item) rounds to 0 \(.unit); check it and its unit") end ];
  # `$posted`: null, or `id` and `lines` of the receipt with this reference. Returns `receipt`, `wanted`, or `problem` with `explanation`.
  def decide($delivery; $posted):
    try (
      if $posted then
        receipt($posted.id; $posted.lines) as $receipt
        | [ .lines[] | select(.line | IN($posted.lines[].line)) ] as $lines
        | if (try receipt($posted.id; quantities($delivery; $lines)) catch null) == $receipt then { receipt: $receipt }
          else ([ $receipt.lines[] | "\(.quantity) \(.unit) of \(.item)" ] | join(", ")) as $has
            | refuse("reference-used"; "receipt \($posted.id) has the reference \($delivery.reference) already, with \($has); correct it there, or use another reference")
          end
      elif open_lines == [] then refuse("order-closed"; "order \(.id) expects no goods (status: \(.status)); ask purchasing")
      else { wanted: receipt(null; quantities($delivery; open_lines)).lines } end
    ) catch (if type == "object" then . else error(.) end);
  # This system.
  def transfer_fields:
    { name: {}, state: {}, note: {}, picking_type_code: {},
      move_ids: { fields: { state: {}, purchase_line_id: {}, product_uom_qty: {}, quantity: {}, product_uom: { fields: { factor: {}, rounding: {} } } } } };
  def order_query($name):
    { domain: [ [ "name", "=", $name ] ], limit: 2, context: { lang: "en_US" },
      specification: { name: {}, state: {}, partner_id: { fields: { display_name: {} } }, picking_ids: { fields: transfer_fields },
        order_line: { fields: { name: {}, product_qty: {}, product_id: { fields: { default_code: {}, name: {} } },
          product_uom_id: { fields: { name: {}, factor: {}, rounding: {} } } } } } };
  def incoming: [ .picking_ids[] | select(.picking_type_code == "incoming") ] | sort_by(.id);
  def waiting_moves: [ .move_ids[] | select(.state | IN("done", "cancel") | not) ];
  # A transfer can count in another unit than its order. `factor` converts between them.
  def order:
    [ incoming[].move_ids[] ] as $moves
    | { id: .name, status: .state, supplier: (.partner_id.id | tostring), supplierName: .partner_id.display_name, released: (.state == "purchase"),
        lines: [ .order_line[] | select(.product_id) | .id as $id | .product_uom_id as $unit
          | { move_ids: [ $moves[] | select(.purchase_line_id == $id) ] } as $own
          | { line: ($id | tostring), item: (.product_id.default_code // .product_id.name), description: .name, ordered: .product_qty,
              open: ([ 0, ($own | waiting_moves[] | .product_uom_qty * .product_uom.factor / $unit.factor) ] | add | tidy),
              unit: $unit.name, factor: $unit.factor, step: ($own.move_ids[0].product_uom // $unit | .rounding * .factor / $unit.factor),
              kg: { g: 0.001, kg: 1, ton: 1000, t: 1000, lb: 0.45359237 }[$unit.name | ascii_downcase] } ] };
  # The note is copied to a backorder, so the mark names its transfer.
  def mark($reference): "<p>Delivery [\($reference)] is receipt \(.name | gsub("[<>&]"; ""))</p>";
  def is_posted($reference): mark($reference) as $mark | .state == "done" and (.note // "" | contains($mark));
  def posted($order):
    { id: .name,
      lines: [ .move_ids[] | select(.state == "done") | . as $move | $order.lines[] | select(.line == ($move.purchase_line_id | tostring))
        | { line, quantity: ($move.quantity * $move.product_uom.factor / .factor) } ] };
  # The quantity of each move by its id. The last move of a line takes what exceeds the demand.
  def shares($order; $wanted):
    waiting_moves as $moves
    | [ $wanted[] as $one | ($order.lines[] | select(.line == $one.line) | .factor) as $factor
        | [ $moves[] | select((.purchase_line_id | tostring) == $one.line) ] as $own
        | foreach $own[] as $move ({ rest: ($one.quantity * $factor) };
            (.rest / $move.product_uom.factor) as $all
            | (if $move.id == $own[-1].id then $all else [ $all, $move.product_uom_qty ] | min end | tidy) as $share
            | { rest: (.rest - $share * $move.product_uom.factor), key: ($move.id | tostring), value: $share })
        | select(.value > 0) ] | from_entries;
  def complaint: "Odoo refuses: \(.message)";
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: E-mail address } } }
    # A person has one record in each company that has employed them. `%` and `_` would be wildcards.
    request:
      method: POST
      path: /hr.employee/search_read
      body: |
        { domain: [ [ "work_email", "=ilike", (.id | gsub("(?<sign>[\\\\%_])"; "\\" + .sign)) ] ], fields: [ "name", "work_email", "active" ],
          context: { active_test: false }, limit: 100 }
    idempotency: safe
    errors: [ { when: '$status == 200 and type != "array"', type: unexpected-response, message: The response is not a list. Check the address. } ]
    response: |
      [ .[] | select((.work_email // "" | ascii_downcase) == ($with.id | ascii_downcase)) | { active, name } ]
      | { id: $with.id } + (max_by(.active) // { active: false, name: null })
    examples:
      - with: { id: vera_v@example.com }
        request:
          body: { domain: [ [ work_email, '=ilike', 'vera\_v@example.com' ] ], fields: [ name, work_email, active ], context: { active_test: false }, limit: 100 }
        response: [ { id: 1, name: Vera Vogel, work_email: Vera_V@example.com, active: true }, { id: 9, name: Vera Vogel, work_email: vera_v@example.com, active: false } ]
        output: { id: vera_v@example.com, active: true, name: Vera Vogel }
      - { with: { id: nn@example.com }, response: [], output: { id: nn@example.com, active: false, name: null } }
  findOrder:
    title: Reads a purchase order, e.g. when a delivery arrives
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: 'e.g. P00012' } } }
    request:
      method: POST
      path: /purchase.order/search_read
      body: '{ domain: [ [ "name", "=", .id ] ], fields: [ "name", "partner_id", "state", "date_planned" ], limit: 1 }'
    idempotency: safe
    response: '.[0] | { id: .name, supplier: .partner_id[1], status: .state, expected: .date_planned }'
    errors: [ { when: '$status == 200 and . == []', type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: P00012 }
        request:
          method: POST
          url: https://system.example.com/json/2/purchase.order/search_read
          body: { domain: [ [ name, '=', P00012 ] ], fields: [ name, partner_id, state, date_planned ], limit: 1 }
        response: [ { id: 12, name: P00012, partner_id: [ 25, Vogel Lifts ], state: purchase, date_planned: '2026-12-18 11:00:00' } ]
        output: { id: P00012, supplier: Vogel Lifts, status: purchase, expected: '2026-12-18 11:00:00' }
      - { with: { id: P99999 }, response: [], error: not-found }
  readOrder:
    title: Reads a purchase order with its lines, and what is still open
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: "^[^']+$", maxLength: 140 } } }
    result:
      type: object
      required: [ id, open, lines ]
      properties: { id: { type: string }, open: { type: boolean }, openKg: { type: [ number, 'null' ] }, lines: { type: array } }
    request: { method: POST, path: /purchase.order/web_search_read, body: order_query(.id) }
    idempotency: safe
    response: '.records[0] | order | summary'
    errors:
      - &unknown
        when: '$status == 200 and type == "object" and .records == []'
        type: not-found
        explanation: '"Odoo has no purchase order \($with.order // $with.id); check the number"'
      - &ambiguous
        when: '$status == 200 and type == "object" and (.records | length) > 1'
        type: not-found
        explanation: '"several companies in Odoo have an order \($with.order // $with.id); give the user of the connection only one of them"'
      - &not-allowed { when: '$status == 403 and .arguments', type: not-allowed, explanation: complaint }
    examples:
      - with: { id: P00012 }
        request: { method: POST, url: https://system.example.com/json/2/purchase.order/web_search_read }
        response: &order
          records:
            - id: 12
              name: P00012
              state: purchase
              partner_id: { id: 25, display_name: Stone Mill }
              order_line: &lines
                - { id: 30, name: Bulk goods, product_id: false, product_qty: 0.0, product_uom_id: false }
                - id: 31
                  name: Wheat flour
                  product_id: { id: 4, default_code: FLOUR, name: Wheat flour }
                  product_qty: 30.0
                  product_uom_id: { id: 17, name: Ton, factor: 1000000.0, rounding: 0.01 }
              picking_ids:
                - id: 7
                  name: WH/IN/00007
                  state: done
                  note: <p>Delivery [L-16] is receipt WH/IN/00007</p>
                  picking_type_code: incoming
                  move_ids: [ { id: 50, state: done, purchase_line_id: 31, product_uom_qty: 6000.0, quantity: 6000.0, product_uom: &kg { id: 16, factor: 1000.0, rounding: 0.01 } } ]
                - id: 8
                  name: WH/IN/00008
                  state: assigned
                  note: <p>Delivery [L-16] is receipt WH/IN/00007</p>
                  picking_type_code: incoming
                  move_ids: [ { id: 51, state: assigned, purchase_line_id: 31, product_uom_qty: 24000.0, quantity: 24000.0, product_uom: *kg } ]
        output:
          id: P00012
          open: true
          status: purchase
          supplier: '25'
          supplierName: Stone Mill
          openKg: 24000
          lines: [ { line: '31', item: FLOUR, description: Wheat flour, ordered: 30, open: 24, unit: Ton } ]
      - { with: { id: P99999 }, response: { length: 0, records: [] }, error: not-found }
  postReceipt:
    title: Posts a goods receipt for a purchase order, once for each reference
    with:
      type: object
      required: [ order, reference ]
      oneOf: [ { required: [ netKg ] }, { required: [ lines ] } ]
      additionalProperties: false
      properties:
        order: { type: string, pattern: "^[^']+$", maxLength: 140 }
        reference: { type: string, pattern: '^\w([\w .:/#-]*\w)?$', maxLength: 50, description: Names this delivery among those of the order }
        netKg: { type: number, exclusiveMinimum: 0, maximum: 1000000000, description: For an order with one open line in a unit of weight }
        lines:
          type: array
          minItems: 1
          maxItems: 200
          items:
            type: object
            required: [ quantity ]
            anyOf: [ { required: [ line ] }, { required: [ item ] } ]
            additionalProperties: false
            properties:
              line: { type: string }
              item: { type: string }
              quantity: { type: number, exclusiveMinimum: 0, maximum: 1000000000 }
              unit: { type: string, description: 'If stated, it must be that of the line' }
    result:
      type: object
      required: [ id, order, lines ]
      properties: { id: { type: string }, order: { type: string }, lines: { type: array, minItems: 1 } }
    # Odoo has created a transfer with the order. It gets the quantities together with the reference, is validated, and is then read again:
    # another delivery may have taken it meanwhile.
    prepare:
      - request: { method: POST, path: /purchase.order/web_search_read, body: order_query(.order) }
        keep: |
          .body.records[0] | order as $order | incoming as $transfers
          | [ $transfers[] | select(is_posted($with.reference)) | posted($order) ][0] as $posted
          | ($order | decide($with; $posted)) + { purchase: $order }
          | [ .wanted // [] | .[].line ] as $lines
          | .transfer = [ $transfers[] | select($lines - [ waiting_moves[].purchase_line_id | tostring ] == []) ][0]
        done: .receipt
        refuses:
          - { when: '.problem == "order-closed"', type: order-closed, explanation: .explanation }
          - { when: '.problem == "wrong-line"', type: wrong-line, explanation: .explanation }
          - { when: '.problem == "wrong-unit"', type: wrong-unit, explanation: .explanation }
          - { when: '.problem == "reference-used"', type: reference-used, explanation: .explanation }
          - { when: .transfer == null, type: wrong-line, message: Odoo expects these lines in different receipts. Post each with a reference of its own. }
      # Odoo lets the quantities of a validated transfer be changed, but not its units. Writing them again therefore protects such a transfer.
      - request:
          method: POST
          path: /stock.picking/write
          body: |
            .reference as $reference | $prepared.transfer | shares($prepared.purchase; $prepared.wanted) as $shares
            | { ids: [ .id ], context: { lang: "en_US" },
                vals: { note: ((.note // "" | gsub("<p>Delivery \\[[^\\]]*\\] is receipt [^<]*</p>"; "")) + mark($reference)),
                  move_ids: [ waiting_moves[] | $shares[.id | tostring] as $share
                    | [ 1, .id, { product_uom: .product_uom.id } + if $share then { quantity: $share, picked: true } else { picked: false } end ] ] } }
        keep: 'if .body == true then {} else error("the transfer was not changed") end'
      # `skip_backorder` answers the wizard as "Create Backorder" does. A transfer that is validated already stays as it is.
      - request: { method: POST, path: /stock.picking/button_validate, body: '{ ids: [ $prepared.transfer.id ], context: { skip_backorder: true } }' }
        keep: '{ validated: true }'
    request: { method: POST, path: /stock.picking/web_read, body: '{ ids: [ $prepared.transfer.id ], specification: transfer_fields }' }
    idempotency: safe
    response: '(.[0] | posted($prepared.purchase)) as $posted | $prepared.purchase | receipt($posted.id; $posted.lines)'
    errors:
      - *unknown
      - *ambiguous
      - *not-allowed
      - { when: '$status == 409 or ($status == 422 and (.message | test("change the UoM|change a cancelled")))', means: try-again }
      - { when: '$status >= 400 and .arguments and (.name | test("^odoo[.]exceptions|^builtins"))', type: not-accepted, explanation: complaint }
      - when: '$status == 200 and $prepared.validated and .[0].state and .[0].state != "done"'
        type: not-accepted
        explanation: '"Odoo asks a question about \(.[0].name), such as a quality check; validate it there, then repeat this step"'
      - { when: '$status == 200 and $prepared.validated and .[0].state and (.[0] | is_posted($with.reference) | not)', means: try-again }
    examples:
      - with: &delivery { order: P00012, reference: L-17, netKg: 23880 }
        prepare: &prepared [ { response: *order }, { response: true }, { response: true } ]
        request: { method: POST, url: https://system.example.com/json/2/stock.picking/web_read }
        response:
          - &posted
            id: 8
            name: WH/IN/00008
            state: done
            note: <p>Delivery [L-17] is receipt WH/IN/00008</p>
            picking_type_code: incoming
            move_ids: [ { id: 51, state: done, purchase_line_id: 31, product_uom_qty: 23880.0, quantity: 23880.0, product_uom: *kg } ]
        output: &receipt { id: WH/IN/00008, order: P00012, lines: [ { line: '31', item: FLOUR, quantity: 23.88, unit: Ton } ] }
      - with: *delivery
        prepare: { response: { records: [ { name: P00012, state: purchase, partner_id: { id: 25 }, order_line: *lines, picking_ids: [ *posted ] } ] } }
        output: *receipt
      - with: *delivery
        prepare: { response: { records: [ { name: P00012, state: draft, partner_id: { id: 25 }, order_line: *lines, picking_ids: [] } ] } }
        error: order-closed
      - { with: *delivery, prepare: { response: { length: 0, records: [] } }, error: not-found }
      - with: *delivery
        prepare:
          - response: *order
          - response: true
          - { status: 422, response: { name: odoo.exceptions.UserError, message: "A lot number is missing:\n- Flour", arguments: [] } }
        error: not-accepted
        explanation: 'Odoo refuses: A lot number is missing: - Flour'
      - { with: *delivery, prepare: *prepared, response: [ { name: WH/IN/00008, state: assigned } ], error: not-accepted }
      - with: *delivery
        prepare: *prepared
        response: [ { name: WH/IN/00008, state: done, note: '<p>Delivery [L-18] is receipt WH/IN/00008</p>' } ]
        error: try-again
feeds:
  people:
    title: Employees
    every: PT5M
    # In the order of the ids: `$page` is the last one before the page. Archived employees are needed only if something has changed.
    # Each run starts 15 minutes earlier, for transactions that were not yet committed.
    request:
      method: POST
      path: /hr.employee/search_read
      body: |
        { domain: [ ($cursor | values | [ "write_date", ">=", (.[0:10] + "T" + .[11:19] + "Z" | fromdateiso8601 - 900 | strftime("%Y-%m-%d %H:%M:%S")) ]),
            ($page | values | [ "id", ">", . ]) ],
          fields: [ "name", "work_email", "work_phone", "department_id", "active", "write_date" ], context: { active_test: ($cursor == null) }, order: "id", limit: 500 }
    errors: [ { when: '$status == 200 and type != "array"', type: unexpected-response, message: The response is not a list. Check the address. } ]
    records: .[]
    key: .id
    next_page: 'if length == 500 then .[-1].id else null end'
    cursor: .write_date
    # Odoo writes `false` for an empty field.
    map: '{ id: (.work_email | if . then ascii_downcase else null end), name, contact: { email: .work_email, phone: (.work_phone // null) }, department: ((.department_id // [])[1]) }'
    deleted: .active == false
    missing: delete
    full_sync_every: P1D
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          - { id: 1, name: Vera Vogel, work_email: vera@example.com, work_phone: '+49 30 1', department_id: [ 3, Facility ], active: true, write_date: '2026-12-17 09:00:00' }
          - { id: 2, name: Tom Gone, work_email: false, work_phone: false, department_id: false, active: false, write_date: '2026-12-17 10:00:00' }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera@example.com, phone: '+49 30 1' }, department: Facility }
          - null
