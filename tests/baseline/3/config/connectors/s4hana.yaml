# ERP: SAP S/4HANA, the OData 2 services API_BUSINESS_PARTNER and API_PURCHASEORDER_PROCESS_SRV (https://api.sap.com/api/API_BUSINESS_PARTNER).
# Ran against: examples written from the metadata of the service, not against SAP. Try it with a test system first.
# Secret: user name and password of a communication user, or client credentials (`authority`, `client`). Or set `client_certificate` in the
# connection. With more than 50,000 business partners, the feed needs `filter`.
kind: connector
name: s4hana
version: 1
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
