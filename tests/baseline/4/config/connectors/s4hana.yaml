# ERP: SAP S/4HANA, the OData 2 services API_BUSINESS_PARTNER, API_PURCHASEORDER_PROCESS_SRV and API_MATERIAL_DOCUMENT_SRV
# (https://api.sap.com/api/API_BUSINESS_PARTNER).
# Ran against: examples written from the metadata of the services, not against SAP. Try it with a test system first.
# Secret: user name and password of a communication user, or client credentials (`authority`, `client`). Or set `client_certificate` in the
# connection. With more than 50,000 business partners, the feed needs `filter`.
# `readOrder` and `postReceipt` also need the material documents, in the cloud with the communication scenario SAP_COM_0108.
kind: connector
name: s4hana
version: 2
title: SAP S/4HANA
parameters:
  url: { title: 'Address of the API server, e.g. https://my300000-api.s4hana.cloud.sap' }
  sap_client: { title: 'Number of the SAP client, if it is not the default one', optional: true }
  grouping: { title: 'Grouping of new business partners, with external numbers', optional: true }
  filter: { title: "Read only these business partners (OData), e.g. Supplier ne ''", optional: true }
logins:
  - { title: User name and password, authentication: { basic: { use: login } } }
  - { title: OAuth client, authentication: { oauth2: { use: client } } }
  - { title: Client certificate }
base: '{url}/sap/opu/odata/sap'
headers: { accept: application/json, sap-client: '{sap_client}' }
limits: { timeout_ms: 60000 }
check: { path: /API_BUSINESS_PARTNER/A_BusinessPartner, query: '{ "$top": 1, "$select": "BusinessPartner" }' }
check_passed: .d.results | type == "array"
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
  def kg: { KG: 1, G: 0.001, TO: 1000, LB: 0.45359237 }[. // ""];
  def line_number: tonumber | tostring;
  def whole: if .__next then error("SAP has sent only a part of the list") else [ .results[] ] end;
  def movements_query($order):
    { "$filter": "PurchaseOrder eq '\($order)'", "$orderby": "MaterialDocumentYear,MaterialDocument,MaterialDocumentItem",
      "$select": ([ "MaterialDocumentYear", "MaterialDocument", "PurchaseOrderItem", "GoodsMovementType", "GoodsMovementIsCancelled",
        "MaterialDocumentItemText", "EntryUnit", "QuantityInEntryUnit", "MaterialBaseUnit", "QuantityInBaseUnit" ] | join(",")) };
  # Receipts into stock, and their reversals and returns.
  def sign: { "101": 1, "102": -1, "105": 1, "106": -1, "109": 1, "110": -1, "122": -1, "123": 1 }[.GoodsMovementType] // 0;
  # Null: the services do not tell how the units convert.
  def quantity_in($unit):
    if .EntryUnit == $unit then .QuantityInEntryUnit | tonumber
    elif .MaterialBaseUnit == $unit then .QuantityInBaseUnit | tonumber
    elif (.EntryUnit | kg) and ($unit | kg) then (.QuantityInEntryUnit | tonumber) * (.EntryUnit | kg) / ($unit | kg)
    else null end;
  # An order does not state what has arrived, so its material documents are added up.
  def still_open($movements):
    (.PurchaseOrderItem | line_number) as $line | .PurchaseOrderQuantityUnit as $unit
    | [ $movements[] | select(sign != 0 and (.PurchaseOrderItem | line_number) == $line) | { sign: sign, quantity: quantity_in($unit) } ] as $own
    | if .IsCompletelyDelivered or .IsReturnsItem or .GoodsReceiptIsExpected == false or (.PurchasingDocumentDeletionCode // "") != "" then 0
      elif any($own[]; .quantity == null) then null
      else [ ((.OrderQuantity | tonumber) - ([ 0, ($own[] | .sign * .quantity) ] | add) | tidy), 0 ] | max end;
  def order($movements):
    { id: .PurchaseOrder, supplier: .Supplier, supplierName: .AddressName,
      status: (if (.PurchasingDocumentDeletionCode // "") != "" then "deleted" elif .PurchasingCompletenessStatus then "held"
        elif .PurchasingProcessingStatus == "08" then "rejected" elif .ReleaseIsNotCompleted then "in approval" else "released" end),
      lines: [ .to_PurchaseOrderItem | whole[]
        | { line: (.PurchaseOrderItem | line_number), item: (if (.Material // "") == "" then .PurchaseOrderItemText else .Material end),
            description: .PurchaseOrderItemText, ordered: (.OrderQuantity | tonumber), open: still_open($movements),
            unit: .PurchaseOrderQuantityUnit, kg: (.PurchaseOrderQuantityUnit | kg), step: 0.001,
            place: ({ Material, Plant, StorageLocation } | with_entries(select((.value // "") != ""))) } ] }
    | .released = (.status == "released");
  def document: "\(.MaterialDocument)/\(.MaterialDocumentYear)";
  def posted($reference):
    [ .[] | select(.MaterialDocumentItemText == $reference and .GoodsMovementType == "101" and .GoodsMovementIsCancelled != true) ]
    | group_by(document) | .[0]
    | if . then { id: (.[0] | document), lines: [ .[] | { line: (.PurchaseOrderItem | line_number), quantity: (.QuantityInEntryUnit | tonumber) } ] }
      else null end;
  def complaint:
    .error | .message.value as $first
    | "SAP refuses: " + ([ $first, (.innererror.errordetails // [] | .[] | select(.severity == "error" and .message != $first) | .message) ] | join("; "));
operations:
  findPartner:
    title: Reads a business partner, e.g. the company of a contractor
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: "^[^']+$", maxLength: 10 } } }
    request: { path: "/API_BUSINESS_PARTNER/A_BusinessPartner('{id}')" }
    response: '.d | { id: .BusinessPartner, name: .BusinessPartnerFullName, blocked: (.BusinessPartnerIsBlocked == true) }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string }, name: { type: string } } }
    examples:
      - with: { id: '9001' }
        request: { method: GET, url: "https://system.example.com/sap/opu/odata/sap/API_BUSINESS_PARTNER/A_BusinessPartner('9001')" }
        response: { d: { BusinessPartner: '9001', BusinessPartnerFullName: Vogel Lifts, BusinessPartnerIsBlocked: false } }
        output: { id: '9001', name: Vogel Lifts, blocked: false }
      - { with: { id: '9009' }, status: 404, error: not-found }
  findOrder:
    title: Reads a purchase order, e.g. when a delivery arrives
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: "^[^']+$", maxLength: 10 } } }
    request: { path: "/API_PURCHASEORDER_PROCESS_SRV/A_PurchaseOrder('{id}')" }
    response: '.d | { id: .PurchaseOrder, supplier: .Supplier }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '4500000001' }
        request: { method: GET, url: "https://system.example.com/sap/opu/odata/sap/API_PURCHASEORDER_PROCESS_SRV/A_PurchaseOrder('4500000001')" }
        response: { d: { PurchaseOrder: '4500000001', Supplier: '9001' } }
        output: { id: '4500000001', supplier: '9001' }
  readOrder:
    title: Reads a purchase order with its lines, and what is still open
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: "^[^']+$", maxLength: 140 } } }
    result:
      type: object
      required: [ id, open, lines ]
      properties: { id: { type: string }, open: { type: boolean }, openKg: { type: [ number, 'null' ] }, lines: { type: array } }
    prepare:
      request: { path: "/API_PURCHASEORDER_PROCESS_SRV/A_PurchaseOrder('{id}')", query: '{ "$expand": "to_PurchaseOrderItem" }' }
      keep: &keep-order '{ head: (.body.d // error("the response has no order")) }'
    request: { path: /API_MATERIAL_DOCUMENT_SRV/A_MaterialDocumentItem, query: movements_query($prepared.head.PurchaseOrder) }
    response: '(.d | whole) as $movements | $prepared.head | order($movements) | summary'
    errors:
      - &unknown
        when: '$prepared == null and .error and ($status == 404 or ($status == 400 and ($with.order // $with.id | length) > 10))'
        type: not-found
        explanation: '"SAP has no purchase order \($with.order // $with.id); check the number"'
      - &not-allowed { when: '$status == 403 and .error.message.value', type: not-allowed, explanation: complaint }
    examples:
      - with: { id: '4500000007' }
        prepare: &order
          response:
            d:
              PurchaseOrder: '4500000007'
              Supplier: '9001'
              AddressName: Stone Mill
              PurchasingProcessingStatus: '05'
              PurchasingDocumentDeletionCode: ''
              ReleaseIsNotCompleted: false
              to_PurchaseOrderItem: &items
                results:
                  - { PurchaseOrderItem: '10', Material: FLOUR, PurchaseOrderItemText: Wheat flour, OrderQuantity: '30.000', PurchaseOrderQuantityUnit: TO,
                      Plant: '1010', StorageLocation: 101A, GoodsReceiptIsExpected: true, IsCompletelyDelivered: false }
                  - { PurchaseOrderItem: '20', Material: '', PurchaseOrderItemText: Freight, OrderQuantity: '1', PurchaseOrderQuantityUnit: EA,
                      Plant: '1010', StorageLocation: '', GoodsReceiptIsExpected: false, IsCompletelyDelivered: false }
        request: { method: GET, url: https://system.example.com/sap/opu/odata/sap/API_MATERIAL_DOCUMENT_SRV/A_MaterialDocumentItem }
        response: &movements
          d:
            results:
              - { MaterialDocumentYear: '2027', MaterialDocument: '5000000001', PurchaseOrderItem: '10', GoodsMovementType: '101', EntryUnit: KG,
                  QuantityInEntryUnit: '6000', MaterialDocumentItemText: L-16, GoodsMovementIsCancelled: false }
              - { MaterialDocumentYear: '2027', MaterialDocument: '5000000002', PurchaseOrderItem: '10', GoodsMovementType: '101', EntryUnit: TO,
                  QuantityInEntryUnit: '2.388', MaterialDocumentItemText: L-17, GoodsMovementIsCancelled: true }
              - { MaterialDocumentYear: '2027', MaterialDocument: '5000000003', PurchaseOrderItem: '10', GoodsMovementType: '102', EntryUnit: TO,
                  QuantityInEntryUnit: '2.388', MaterialDocumentItemText: L-17, GoodsMovementIsCancelled: false }
        output:
          id: '4500000007'
          open: true
          status: released
          supplier: '9001'
          supplierName: Stone Mill
          openKg: 24000
          lines:
            - { line: '10', item: FLOUR, description: Wheat flour, ordered: 30, open: 24, unit: TO }
            - { line: '20', item: Freight, description: Freight, ordered: 1, open: 0, unit: EA }
      - { with: { id: '4500009999' }, prepare: &missing { status: 404, response: { error: { message: { value: Resource not found } } } }, error: not-found }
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
      - request: { path: "/API_PURCHASEORDER_PROCESS_SRV/A_PurchaseOrder('{order}')", query: '{ "$expand": "to_PurchaseOrderItem" }' }
        keep: *keep-order
      - request:
          path: /API_MATERIAL_DOCUMENT_SRV/A_MaterialDocumentItem
          query: movements_query($prepared.head.PurchaseOrder)
          headers: { x-csrf-token: fetch }
        keep: |
          (.body.d | whole) as $movements | { token: (.headers["x-csrf-token"] // "none") }
          + ($prepared.head | order($movements) | { purchase: . } + decide($with; $movements | posted($with.reference)))
        done: .receipt
        refuses:
          - { when: '.problem == "order-closed"', type: order-closed, explanation: .explanation }
          - { when: '.problem == "wrong-line"', type: wrong-line, explanation: .explanation }
          - { when: '.problem == "wrong-unit"', type: wrong-unit, explanation: .explanation }
          - { when: '.problem == "reference-used"', type: reference-used, explanation: .explanation }
    # Code 01, movement type 101 and reference type B: a goods receipt for a purchase order.
    request:
      method: POST
      path: /API_MATERIAL_DOCUMENT_SRV/A_MaterialDocumentHeader
      headers: { x-csrf-token: '{token}' }
      body: |
        .reference as $reference | "\($call.issuedAt[0:10])T00:00:00" as $day
        | { GoodsMovementCode: "01", PostingDate: $day, DocumentDate: $day,
            to_MaterialDocumentItem: [ $prepared.wanted[] as $wanted | $prepared.purchase.lines[] | select(.line == $wanted.line)
              | .place + { GoodsMovementType: "101", GoodsMovementRefDocType: "B", PurchaseOrder: $prepared.purchase.id, PurchaseOrderItem: .line,
                  EntryUnit: .unit, QuantityInEntryUnit: ($wanted.quantity | tostring), MaterialDocumentItemText: $reference } ] }
    # SAP can still be working on a request after the gateway has stopped waiting.
    idempotency:
      lookup:
        request: { path: /API_MATERIAL_DOCUMENT_SRV/A_MaterialDocumentItem, query: movements_query($prepared.head.PurchaseOrder // .order) }
        found: '.d | whole | posted($with.reference) | if . then { posted: . } else null end'
        settle: PT1M
    response: |
      (.posted // { id: (.d | if .MaterialDocument then document else null end), lines: $prepared.wanted }) as $posted
      | $prepared.purchase | receipt($posted.id; $posted.lines)
    errors:
      - *unknown
      - *not-allowed
      - { when: '$status == 400 and .error.message.value', type: not-accepted, explanation: complaint }
    examples:
      - with: &delivery { order: '4500000007', reference: L-17, netKg: 23880 }
        prepare: &prepared [ *order, { headers: { x-csrf-token: a1b2 }, response: *movements } ]
        request:
          method: POST
          url: https://system.example.com/sap/opu/odata/sap/API_MATERIAL_DOCUMENT_SRV/A_MaterialDocumentHeader
          headers: { accept: application/json, x-csrf-token: a1b2 }
          body:
            GoodsMovementCode: '01'
            PostingDate: '1970-01-01T00:00:00'
            DocumentDate: '1970-01-01T00:00:00'
            to_MaterialDocumentItem:
              - { Material: FLOUR, Plant: '1010', StorageLocation: 101A, GoodsMovementType: '101', GoodsMovementRefDocType: B, PurchaseOrder: '4500000007',
                  PurchaseOrderItem: '10', EntryUnit: TO, QuantityInEntryUnit: '23.88', MaterialDocumentItemText: L-17 }
        status: 201
        response: { d: { MaterialDocumentYear: '2027', MaterialDocument: '5000000031' } }
        output: &receipt { id: 5000000031/2027, order: '4500000007', lines: [ { line: '10', item: FLOUR, quantity: 23.88, unit: TO } ] }
        lookup:
          response: &posted
            d:
              results:
                - { MaterialDocumentYear: '2027', MaterialDocument: '5000000031', PurchaseOrderItem: '00010', GoodsMovementType: '101', EntryUnit: TO,
                    QuantityInEntryUnit: '23.880', MaterialDocumentItemText: L-17, GoodsMovementIsCancelled: false }
          output: *receipt
      - { with: *delivery, prepare: [ *order, { response: *posted } ], output: *receipt }
      - with: *delivery
        prepare:
          - response: { d: { PurchaseOrder: '4500000007', ReleaseIsNotCompleted: true, to_PurchaseOrderItem: *items } }
          - response: { d: { results: [] } }
        error: order-closed
        explanation: 'order 4500000007 expects no goods (status: in approval); ask purchasing'
      - { with: *delivery, prepare: *missing, error: not-found }
      - with: *delivery
        prepare: *prepared
        status: 400
        response:
          error:
            message: { lang: en, value: The period is closed }
            innererror: { errordetails: [ { message: The period is closed, severity: error }, { message: Enter a batch, severity: error } ] }
        error: not-accepted
        explanation: 'SAP refuses: The period is closed; Enter a batch'
  createPartner:
    title: Creates a business partner under a number of your own
    with:
      type: object
      required: [ id, name ]
      additionalProperties: false
      properties: { id: { type: string, pattern: "^[^']+$", maxLength: 10 }, name: { type: string, minLength: 1, maxLength: 40 } }
    # SAP accepts changes only with this token and the cookies of the response.
    prepare:
      request: { path: /API_BUSINESS_PARTNER/A_BusinessPartner, query: '{ "$top": 1, "$select": "BusinessPartner" }', headers: { x-csrf-token: fetch } }
      keep: '{ token: (.headers["x-csrf-token"] // "none") }'
    # Category 2 is an organization. SAP derives the full name.
    request:
      method: POST
      path: /API_BUSINESS_PARTNER/A_BusinessPartner
      headers: { x-csrf-token: '{token}' }
      body: |
        { BusinessPartner: .id, BusinessPartnerCategory: "2", OrganizationBPName1: .name }
        + if $parameters.grouping then { BusinessPartnerGrouping: $parameters.grouping } else {} end
    # The number can belong to another partner.
    idempotency:
      lookup:
        request: { path: "/API_BUSINESS_PARTNER/A_BusinessPartner('{id}')" }
        found: 'if (.d.OrganizationBPName1 | trim) == ($with.name | trim) then . else null end'
    response: '{ id: .d.BusinessPartner }'
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '9001', name: Vogel Lifts }
        request:
          body: { BusinessPartner: '9001', BusinessPartnerCategory: '2', OrganizationBPName1: Vogel Lifts }
          headers: { accept: application/json, x-csrf-token: a1b2 }
        prepare: { headers: { x-csrf-token: a1b2 }, response: { d: { results: [] } } }
        status: 201
        response: { d: { BusinessPartner: '9001', OrganizationBPName1: Vogel Lifts } }
        output: { id: '9001' }
        lookup: { response: { d: { BusinessPartner: '9001', OrganizationBPName1: Stone Cleaning } } }
feeds:
  partners:
    title: Changed business partners
    every: PT5M
    # The service has no change tracking. Its dates are days in the zone of the system, and a new partner has no date of change.
    request:
      path: /API_BUSINESS_PARTNER/A_BusinessPartner
      decode: odata
      query: |
        { "$select": "BusinessPartner,BusinessPartnerFullName,BusinessPartnerIsBlocked,CreationDate,LastChangeDate", "$orderby": "BusinessPartner",
          "$top": 1000, "$skip": $page,
          "$filter": ([ ($cursor | values | "datetime'\(.[0:10])T00:00:00'" | "LastChangeDate ge \(.) or CreationDate ge \(.)"), $parameters.filter | values | "(\(.))" ]
            | if . == [] then null else join(" and ") end) }
    records: .value[]
    next_page: 'if .["@odata.nextLink"] or (.value | length) == 1000 then ($page // 0) + (.value | length) else null end'
    cursor: .LastChangeDate // .CreationDate
    map: '{ id: .BusinessPartner, name: .BusinessPartnerFullName, blocked: (.BusinessPartnerIsBlocked == true) }'
    full_sync_every: P1D
    emit: partner.changed
    examples:
      - response:
          d:
            results:
              - { BusinessPartner: '9001', BusinessPartnerFullName: Vogel Lifts, BusinessPartnerIsBlocked: true, CreationDate: /Date(1797984000000)/, LastChangeDate: null }
        records: [ { id: '9001', name: Vogel Lifts, blocked: true } ]
