# ERP: business partners and purchase orders over OData 4 or 2 (https://docs.oasis-open.org/odata/odata/v4.01/odata-v4.01-part1-protocol.html).
# State the entity sets and fields of your service. The operations need keys of the type Edm.String. See also `s4hana` and `dataverse`.
# Ran against: the server of odatapy 5.3.0 with access tokens of oidc-provider 9. OData 2: recorded examples only.
# Secret: client credentials (`authority`, `client`), or a user name and a password.
kind: connector
name: odata
version: 2
title: OData
parameters:
  url: { title: 'Address of the service: the part before the entity sets' }
  partners: { title: Entity set of the business partners, default: A_BusinessPartner }
  partner: { title: Key of a business partner, default: BusinessPartner }
  partner_name: { title: Field with the name of a business partner, default: BusinessPartnerFullName }
  orders: { title: Entity set of the purchase orders, default: A_PurchaseOrder }
  order: { title: Key of a purchase order, default: PurchaseOrder }
  supplier: { title: Field of a purchase order with the key of the supplier, default: Supplier }
logins:
  - { title: OAuth client, authentication: { oauth2: { use: client } } }
  - { title: User name and password, authentication: { basic: { use: login } } }
base: '{url}'
headers: { accept: application/json }
check: { path: '{partners}', query: '{ "$top": 1, "$select": ($parameters.partner + "," + $parameters.partner_name) }', decode: odata }
check_passed: .value | type == "array"
operations:
  findPartner:
    title: Reads a business partner, e.g. the company of a contractor
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: "^[^']+$" } } }
    request: { path: "{partners}('{id}')", decode: odata }
    response: '{ id: .[$parameters.partner], name: .[$parameters.partner_name] }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '9001' }
        request: { method: GET, url: "https://system.example.com/A_BusinessPartner('9001')" }
        response: { '@odata.context': $metadata#A_BusinessPartner/$entity, BusinessPartner: '9001', BusinessPartnerFullName: Vogel Lifts }
        output: { id: '9001', name: Vogel Lifts }
      - { with: { id: '9009' }, status: 404, response: { error: { code: '404', message: Entity not found. } }, error: not-found }
      - { with: { id: '9001' }, response: { d: { BusinessPartner: '9001', BusinessPartnerFullName: Vogel Lifts } }, output: { id: '9001', name: Vogel Lifts } }
  findOrder:
    title: Reads a purchase order, e.g. when a delivery arrives
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: "^[^']+$" } } }
    request: { path: "{orders}('{id}')", decode: odata }
    response: '{ id: .[$parameters.order], supplier: .[$parameters.supplier] }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '4500000001' }
        request: { method: GET, url: "https://system.example.com/A_PurchaseOrder('4500000001')" }
        response: { '@odata.context': $metadata#A_PurchaseOrder/$entity, PurchaseOrder: '4500000001', Supplier: '9001' }
        output: { id: '4500000001', supplier: '9001' }
      - { with: { id: '1' }, status: 404, response: { error: { code: '404', message: Entity not found. } }, error: not-found }
  createPartner:
    title: Creates a business partner under a number of your own
    with:
      type: object
      required: [ id, name ]
      additionalProperties: false
      properties: { id: { type: string, pattern: "^[^']+$" }, name: { type: string, minLength: 1 } }
    # SAP accepts changes only with this token and the cookies of the response. Other servers ignore it.
    prepare:
      request: { path: '{partners}', query: '{ "$top": 0 }', headers: { x-csrf-token: fetch } }
      keep: '{ token: (.headers["x-csrf-token"] // "none") }'
    request:
      method: POST
      path: '{partners}'
      decode: odata
      headers: { x-csrf-token: '{token}' }
      body: '{ ($parameters.partner): .id, ($parameters.partner_name): .name }'
    idempotency: { lookup: { request: { path: "{partners}('{id}')", decode: odata }, found: '. // error("the response is empty")' } }
    response: '{ id: .[$parameters.partner] }'
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '9001', name: Vogel Lifts }
        request:
          method: POST
          url: https://system.example.com/A_BusinessPartner
          body: { BusinessPartner: '9001', BusinessPartnerFullName: Vogel Lifts }
          headers: { accept: application/json, x-csrf-token: a1b2 }
        prepare: { headers: { x-csrf-token: a1b2 }, response: { value: [] } }
        status: 201
        response: { '@odata.context': $metadata#A_BusinessPartner/$entity, BusinessPartner: '9001', BusinessPartnerFullName: Vogel Lifts }
        output: { id: '9001' }
        lookup: { response: { BusinessPartner: '9001', BusinessPartnerFullName: Vogel Lifts }, output: { id: '9001' } }
feeds:
  partners:
    title: Changed business partners
    every: PT5M
    request:
      path: '{partners}'
      decode: odata
      headers: { prefer: 'odata.track-changes,odata.maxpagesize=500' }
      query: '{ "$select": ($parameters.partner + "," + $parameters.partner_name) }'
    records: .value[]
    next_page: odata
    # The last page has a link to later changes; without one, each run reads everything. Its token stays as it is encoded. Its host can be one
    # that only a proxy reaches.
    resume: |
      .["@odata.deltaLink"] | if . and contains("deltatoken=") then ($parameters.url | rtrimstr("/")) + "/" + $parameters.partners + sub("^[^?]*"; "") else . end
    # A deleted partner has its key, or only its address, which ends with the key. OData 4.01 marks it with `@removed`, and 4.0 with its context.
    map: |
      { id: (.[$parameters.partner] // (.["@id"] // .["@odata.id"] // .id | capture("\\('?(?<key>[^')]+)'?\\)$").key // .)), name: .[$parameters.partner_name] }
    deleted: '.["@removed"] != null or (.["@odata.context"] // "" | endswith("$deletedEntity"))'
    emit: partner.changed
    examples:
      - response:
          '@odata.context': $metadata#A_BusinessPartner
          value: [ { BusinessPartner: '9001', BusinessPartnerFullName: Vogel Lifts }, { BusinessPartner: '9002', BusinessPartnerFullName: Stone Cleaning } ]
          '@odata.deltaLink': https://system.example.com/A_BusinessPartner?$deltatoken=3
        records: [ { id: '9001', name: Vogel Lifts }, { id: '9002', name: Stone Cleaning } ]
        cursor: https://system.example.com/A_BusinessPartner?$deltatoken=3
      - response:
          '@odata.context': $metadata#A_BusinessPartner/$delta
          value: [ { '@removed': { reason: deleted }, '@id': "https://system.example.com/A_BusinessPartner('9002')" } ]
          '@odata.deltaLink': https://system.example.com/A_BusinessPartner?$deltatoken=4
        records: [ null ]
      - response:
          value: [ { '@odata.context': $metadata#A_BusinessPartner/$deletedEntity, id: '9001', reason: deleted } ]
          '@odata.deltaLink': A_BusinessPartner?$deltatoken=5%2108%2f22
        records: [ null ]
        cursor: https://system.example.com/A_BusinessPartner?$deltatoken=5%2108%2f22
