# ERP and HRMS: ERPNext with Frappe HR, REST API (https://docs.frappe.io/framework/user/en/api/rest).
# Ran against: recorded examples only. Those of `readOrder` and `postReceipt` are written from the source of ERPNext and Frappe.
# Secret: `token: API_KEY:API_SECRET` of a user who can read employees and purchase orders. To record attendance, it needs the role "HR User".
# To post goods receipts, it must create and submit Purchase Receipts.
kind: connector
name: erpnext
version: 5
title: ERPNext
parameters:
  url: { title: 'Address of the site, e.g. https://erp.example.com' }
  receipt_method: { title: 'Method that makes a receipt from an order, if ERPNext has moved it', optional: true }
authentication: { header: { use: key, name: authorization, prefix: 'token ' } }
base: '{url}/api'
headers: { accept: application/json }
check: { path: /method/frappe.auth.get_logged_user }
check_passed: .message | type == "string" and . != "Guest"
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
  def order:
    { id: .name, status, supplier, supplierName: .supplier_name,
      released: (.docstatus == 1 and (.status | IN("Closed", "On Hold", "Completed", "Delivered") | not)),
      lines: [ .items[]
        | { line: .name, item: .item_code, description: .item_name, ordered: .qty, unit: .uom, step: 0.001,
            open: (if .delivered_by_supplier == 1 or .closed == 1 then 0 else [ (.qty - (.received_qty // 0) | tidy), 0 ] | max end),
            kg: { kg: 1, gram: 0.001, quintal: 100, tonne: 1000, pound: 0.45359237 }[.uom | ascii_downcase] } ] };
  # The response has a row for each line of each receipt. The database ignores case.
  def receipts_query($reference):
    { filters: ([ [ "supplier_delivery_note", "=", $reference ], [ "docstatus", "=", 1 ], [ "is_return", "=", 0 ] ] | tojson),
      fields: ([ "name", "supplier_delivery_note", "items.purchase_order", "items.purchase_order_item", "items.qty" ] | tojson),
      limit_page_length: 0 };
  def posted_rows($delivery):
    [ .data[] | select(.supplier_delivery_note == $delivery.reference and (.purchase_order // "" | ascii_downcase) == ($delivery.order | ascii_downcase)) ]
    | group_by(.name) | .[0] | if . then { name: .[0].name, items: . } else null end;
  def posted: { id: .name, lines: [ .items[] | { line: .purchase_order_item, quantity: .qty } ] };
  # Messages are HTML in JSON in JSON. The last one is the reason; earlier ones are hints.
  def complaint:
    (._server_messages // "[]" | fromjson | last | values | fromjson | .message) // .exception // .exc_type
    | "ERPNext refuses: " + (tostring | gsub("<(br|/p|/li)[^>]*>"; " ") | gsub("<[^>]*>"; "") | gsub("&amp;"; "&"));
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: E-mail address } } }
    request:
      path: /resource/Employee
      query: '{ filters: ([ [ "company_email", "=", .id ] ] | tojson), fields: "[\"employee_name\",\"status\"]" }'
    response: '{ id: $with.id } + ([ .data[] | { active: (.status == "Active"), name: .employee_name } ] | max_by(.active) // { active: false, name: null })'
    examples:
      - with: { id: vera@example.com }
        response: { data: [ { employee_name: Vera Vogel, status: Active }, { employee_name: Vera Stein, status: Left } ] }
        output: { id: vera@example.com, active: true, name: Vera Vogel }
      - { with: { id: tom@example.com }, response: { data: [ { employee_name: Tom, status: Suspended } ] }, output: { id: tom@example.com, active: false, name: Tom } }
      - { with: { id: nn@example.com }, response: { data: [] }, output: { id: nn@example.com, active: false, name: null } }
  findEmployee:
    title: Finds the number of an employee
    with: { type: object, required: [ email ], additionalProperties: false, properties: { email: { type: string, minLength: 1 } } }
    request:
      path: /resource/Employee
      query: '{ filters: ([ [ "company_email", "=", .email ] ] | tojson), fields: "[\"name\",\"employee_name\",\"status\"]" }'
    # Who was hired again has several records.
    response: '.data | max_by(.status == "Active") | { id: .name, name: .employee_name, active: (.status == "Active") }'
    errors: [ { when: '$status == 200 and .data == []', type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { email: vera@example.com }
        request: { method: GET, url: https://system.example.com/api/resource/Employee }
        response: { data: [ { name: HR-EMP-00000, employee_name: Vera Vogel, status: Left }, { name: HR-EMP-00001, employee_name: Vera Vogel, status: Active } ] }
        output: { id: HR-EMP-00001, name: Vera Vogel, active: true }
      - { with: { email: unknown@example.com }, response: { data: [] }, error: not-found }
  findOrder:
    title: Reads a purchase order, e.g. when a delivery arrives
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1 } } }
    request: { path: '/resource/Purchase%20Order/{id}' }
    response: '.data | { id: .name, supplier, supplierName: .supplier_name, status, expected: .schedule_date, items: [ .items[] | { code: .item_code, name: .item_name, quantity: .qty } ] }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: PUR-ORD-2026-00001 }
        request: { method: GET, url: https://system.example.com/api/resource/Purchase%20Order/PUR-ORD-2026-00001 }
        response:
          data:
            name: PUR-ORD-2026-00001
            supplier: Vogel Lifts
            supplier_name: Vogel Lifts GmbH
            status: To Receive and Bill
            schedule_date: '2026-12-18'
            items: [ { item_code: ROPE-8, item_name: Lift rope 8 mm, qty: 2.0, rate: 120.0 } ]
        output:
          id: PUR-ORD-2026-00001
          supplier: Vogel Lifts
          supplierName: Vogel Lifts GmbH
          status: To Receive and Bill
          expected: '2026-12-18'
          items: [ { code: ROPE-8, name: Lift rope 8 mm, quantity: 2.0 } ]
      - { with: { id: PUR-1 }, status: 404, response: { exc_type: DoesNotExistError }, error: not-found }
  readOrder:
    title: Reads a purchase order with its lines, and what is still open
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: "^[^']+$", maxLength: 140 } } }
    result:
      type: object
      required: [ id, open, lines ]
      properties: { id: { type: string }, open: { type: boolean }, openKg: { type: [ number, 'null' ] }, lines: { type: array } }
    request: { path: '/resource/Purchase%20Order/{id}' }
    response: .data | order | summary
    errors:
      - { when: '$status == 404 and .exc_type', type: not-found, explanation: '"ERPNext has no purchase order \($with.id); check the number"' }
      - &not-allowed { when: '$status == 403 and .exc_type', type: not-allowed, explanation: complaint }
    examples:
      - with: { id: PUR-ORD-2027-00007 }
        request: { method: GET, url: https://system.example.com/api/resource/Purchase%20Order/PUR-ORD-2027-00007 }
        response: &order
          data:
            name: PUR-ORD-2027-00007
            docstatus: 1
            status: To Receive and Bill
            supplier: SUP-0003
            supplier_name: Stone Mill
            items:
              - { name: 5kq1, item_code: FLOUR, item_name: Wheat flour, qty: 30.0, received_qty: 6.0, uom: Tonne }
              - { name: 5kq2, item_code: PALLET, item_name: Pallet, qty: 10.0, received_qty: 10.0, uom: Nos }
        output:
          id: PUR-ORD-2027-00007
          open: true
          status: To Receive and Bill
          supplier: SUP-0003
          supplierName: Stone Mill
          openKg: 24000
          lines:
            - { line: 5kq1, item: FLOUR, description: Wheat flour, ordered: 30, open: 24, unit: Tonne }
            - { line: 5kq2, item: PALLET, description: Pallet, ordered: 10, open: 0, unit: Nos }
      - { with: { id: PUR-1 }, status: 404, response: { exc_type: DoesNotExistError }, error: not-found }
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
    prepare:
      - request: { path: /resource/Purchase%20Receipt, query: receipts_query(.reference) }
        keep: '{ posted: (.body | posted_rows($with) | if . then posted else null end) }'
      - request: { path: '/resource/Purchase%20Order/{order}' }
        keep: |
          .body.data | order | { purchase: . } + decide($with; $prepared.posted)
          + { method: ($parameters.receipt_method // "erpnext.buying.doctype.purchase_order.purchase_order.make_purchase_receipt") }
        done: .receipt
        refuses:
          - { when: '.problem == "order-closed"', type: order-closed, explanation: .explanation }
          - { when: '.problem == "wrong-line"', type: wrong-line, explanation: .explanation }
          - { when: '.problem == "wrong-unit"', type: wrong-unit, explanation: .explanation }
          - { when: '.problem == "reference-used"', type: reference-used, explanation: .explanation }
      # A draft with the prices, taxes and warehouses of the order. It is not stored.
      - request: { path: '/method/{method}', query: '{ source_name: $prepared.purchase.id }' }
        keep: '{ draft: .body.message, missing: ([ $prepared.wanted[].line ] - [ .body.message.items[].purchase_order_item ]) }'
        refuses: [ { when: '.missing != []', type: wrong-line, explanation: '"ERPNext expects no goods in line \(.missing[0]); read the order again"' } ]
    # With `docstatus: 1`, it is stored and submitted in one transaction. ERPNext computes the amounts again.
    request:
      method: POST
      path: /resource/Purchase%20Receipt
      body: |
        ($prepared.draft | with_entries(select(.key | startswith("__") | not)))
        + { docstatus: 1, supplier_delivery_note: .reference,
            items: [ $prepared.wanted[] as $wanted | $prepared.draft.items[] | select(.purchase_order_item == $wanted.line)
              | del(.idx) + { qty: $wanted.quantity, received_qty: $wanted.quantity, rejected_qty: 0 } ] }
    # ERPNext can still be working on a request after the gateway has stopped waiting.
    idempotency:
      lookup:
        request: { path: /resource/Purchase%20Receipt, query: receipts_query(.reference) }
        found: 'posted_rows($with) | if . then { data: . } else null end'
        settle: PT2M
    response: '(.data | posted) as $posted | $prepared.purchase | receipt($posted.id; $posted.lines)'
    errors:
      - when: '$status == 404 and .exc_type and $prepared.purchase == null'
        type: not-found
        explanation: '"ERPNext has no purchase order \($with.order); check the number"'
      - *not-allowed
      - { when: '$status >= 400 and (.exc_type | IN("QueryDeadlockError", "QueryTimeoutError"))', means: try-again }
      - { when: '($status | IN(404, 409, 417)) and .exc_type', type: not-accepted, explanation: complaint }
    examples:
      - with: &delivery { order: PUR-ORD-2027-00007, reference: L-17, netKg: 23880 }
        prepare: &prepared
          - response: { data: [ { name: MAT-PRE-2027-00002, supplier_delivery_note: L-17, purchase_order: PUR-ORD-2027-00001, purchase_order_item: 9aa1, qty: 1.0 } ] }
          - response: *order
          - response:
              message:
                doctype: Purchase Receipt
                __islocal: 1
                docstatus: 0
                supplier: SUP-0003
                items: [ { idx: 1, item_code: FLOUR, purchase_order: PUR-ORD-2027-00007, purchase_order_item: 5kq1, qty: 24.0, received_qty: 0.0, rate: 410.0 } ]
        request:
          method: POST
          url: https://system.example.com/api/resource/Purchase%20Receipt
          body:
            doctype: Purchase Receipt
            docstatus: 1
            supplier: SUP-0003
            supplier_delivery_note: L-17
            items: [ { item_code: FLOUR, purchase_order: PUR-ORD-2027-00007, purchase_order_item: 5kq1, qty: 23.88, received_qty: 23.88, rejected_qty: 0, rate: 410.0 } ]
        response: { data: { name: MAT-PRE-2027-00031, docstatus: 1, items: [ { purchase_order_item: 5kq1, qty: 23.88 } ] } }
        output: &receipt { id: MAT-PRE-2027-00031, order: PUR-ORD-2027-00007, lines: [ { line: 5kq1, item: FLOUR, quantity: 23.88, unit: Tonne } ] }
        lookup:
          response: &posted
            data: [ { name: MAT-PRE-2027-00031, supplier_delivery_note: L-17, purchase_order: PUR-ORD-2027-00007, purchase_order_item: 5kq1, qty: 23.88 } ]
          output: *receipt
      - { with: *delivery, prepare: [ { response: *posted }, { response: *order } ], output: *receipt }
      - with: *delivery
        prepare:
          - response: { data: [] }
          - response: { data: { name: PUR-ORD-2027-00007, docstatus: 1, status: On Hold, items: [ { name: 5kq1, item_code: FLOUR, qty: 30.0, uom: Tonne } ] } }
        error: order-closed
        explanation: 'order PUR-ORD-2027-00007 expects no goods (status: On Hold); ask purchasing'
      - { with: *delivery, prepare: [ { response: { data: [] } }, { status: 404, response: { exc_type: DoesNotExistError } } ], error: not-found }
      - with: *delivery
        prepare: *prepared
        status: 417
        response:
          exc_type: ValidationError
          _server_messages: '["{\"message\": \"Item Price added\"}", "{\"message\": \"Row 1:<br>a warehouse is missing for <strong>FLOUR</strong>\"}"]'
        error: not-accepted
        explanation: 'ERPNext refuses: Row 1: a warehouse is missing for FLOUR'
  recordAttendance:
    title: Records that an employee has arrived or left
    with:
      type: object
      required: [ employee, direction, at ]
      additionalProperties: false
      properties:
        employee: { type: string, minLength: 1, description: 'Number of the employee, e.g. HR-EMP-00001' }
        direction: { enum: [ in, out ] }
        at: { type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2}:[0-9]{2}$', description: Local time of the site }
        place: { type: string }
        latitude: { type: number, minimum: -90, maximum: 90, description: Required if geolocation tracking is on }
        longitude: { type: number, minimum: -180, maximum: 180 }
    request:
      method: POST
      path: /resource/Employee%20Checkin
      body: |
        { employee, log_type: (.direction | ascii_upcase), time: .at, device_id: (.place // "Spalla"), latitude, longitude } | with_entries(select(.value != null))
    # ERPNext refuses a second entry with the same employee, time and direction.
    idempotency:
      lookup:
        request:
          path: /resource/Employee%20Checkin
          query: '{ filters: ([ [ "employee", "=", .employee ], [ "time", "=", .at ], [ "log_type", "=", (.direction | ascii_upcase) ] ] | tojson) }'
        found: '[ .data[] | { data: . } ][0]'
    response: '{ id: .data.name }'
    errors:
      - { when: '$status == 417 and (tostring | contains("same timestamp"))', type: duplicate }
      - { when: $status == 417, type: not-accepted }
      - when: '$status == 200 and (.data.time // $with.at)[0:19] != $with.at'
        type: wrong-time
        message: ERPNext has recorded its own time instead. Correct the entry, and give the user the role "HR User".
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { employee: HR-EMP-00001, direction: in, at: '2026-12-17 09:00:00', place: hq }
        request:
          method: POST
          url: https://system.example.com/api/resource/Employee%20Checkin
          body: { employee: HR-EMP-00001, log_type: IN, time: '2026-12-17 09:00:00', device_id: hq }
        response: { data: { name: EMP-CKIN-12-2026-000001, employee: HR-EMP-00001, log_type: IN, time: '2026-12-17 09:00:00' } }
        output: { id: EMP-CKIN-12-2026-000001 }
      - with: { employee: HR-EMP-00001, direction: in, at: '2026-12-17 09:00:00', latitude: 52.5, longitude: 13.4 }
        request: { body: { employee: HR-EMP-00001, log_type: IN, time: '2026-12-17 09:00:00', device_id: Spalla, latitude: 52.5, longitude: 13.4 } }
        response: { data: { name: EMP-CKIN-12-2026-000002, time: '2026-12-17 11:30:12.5' } }
        error: wrong-time
      - with: { employee: HR-EMP-00001, direction: in, at: '2026-12-17 09:00:00' }
        status: 417
        response: { exc_type: ValidationError, exception: This employee already has a log with the same timestamp. }
        error: duplicate
      - { with: { employee: HR-EMP-00001, direction: in, at: '2026-12-17 09:00:00' }, status: 417, response: { exc_type: InactiveEmployeeStatusError }, error: not-accepted }
feeds:
  people:
    title: Employees
    every: PT5M
    # In the order of the employee numbers: `$page` is the last one before the page. Times are local, so each run reads the changes of the whole day:
    # clocks go back in autumn.
    request:
      path: /resource/Employee
      query: |
        { fields: "[\"name\",\"employee_name\",\"company_email\",\"cell_number\",\"department\",\"status\",\"modified\"]",
          filters: ([ (if $cursor then [ "modified", ">=", $cursor[0:10] ] else [ "status", "=", "Active" ] end), (if $page then [ "name", ">", $page ] else empty end) ] | tojson),
          order_by: "name asc", limit_page_length: 500 }
    records: .data[]
    key: .name
    next_page: 'if (.data | length) == 500 then .data[-1].name else null end'
    cursor: .modified
    map: '{ id: (.company_email | if . then ascii_downcase else null end), name: .employee_name, contact: { email: .company_email, phone: .cell_number }, department }'
    deleted: .status != "Active"
    full_sync_every: P1D
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          data:
            - { name: HR-EMP-00001, employee_name: Vera Vogel, company_email: vera@example.com, cell_number: null, department: Facility - E, status: Active, modified: '2026-12-17 09:00:00.123456' }
            - { name: HR-EMP-00002, employee_name: Tom Gone, company_email: null, cell_number: null, department: null, status: Left, modified: '2026-12-17 10:00:00.123456' }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera@example.com, phone: null }, department: Facility - E }
          - null
