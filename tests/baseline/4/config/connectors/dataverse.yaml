# ERP: accounts in Microsoft Dataverse and Dynamics 365, Web API 9.2
# (https://learn.microsoft.com/power-apps/developer/data-platform/use-change-tracking-synchronize-data-external-systems).
# Ran against: recorded examples only.
# Secret: the client credentials of an app in Microsoft Entra that is an application user of the environment. The feed needs "Track changes" on
# the table Account.
#   hosts: [ login.microsoftonline.com, example.crm4.dynamics.com ]
#   authority: https://login.microsoftonline.com
#   endpoints: { token: /TENANT/oauth2/v2.0/token }
#   client: { id: …, secret: … }
#   scopes: [ https://example.crm4.dynamics.com/.default ]
kind: connector
name: dataverse
version: 1
title: Microsoft Dataverse
parameters:
  url: { title: 'Address of the Web API, e.g. https://example.crm4.dynamics.com/api/data/v9.2' }
authentication: { oauth2: { use: client } }
base: '{url}'
headers: { accept: application/json, odata-version: '4.0', odata-maxversion: '4.0' }
check: { path: /accounts, query: '{ "$top": 1, "$select": "accountid" }' }
check_passed: .value | type == "array"
operations:
  findPartner:
    title: Reads a business partner, e.g. the company of a contractor
    with:
      type: object
      required: [ id ]
      additionalProperties: false
      properties: { id: { type: string, pattern: '^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$', description: GUID of the account } }
    # A GUID has no quotes.
    request: { path: '/accounts({id})', query: '{ "$select": "accountid,name,statecode" }' }
    response: '{ id: .accountid, name, blocked: (.statecode == 1) }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: 5b1c7e20-3f4a-4d6b-9c8d-0e1f2a3b4c5d }
        request: { method: GET, url: 'https://system.example.com/accounts(5b1c7e20-3f4a-4d6b-9c8d-0e1f2a3b4c5d)' }
        response: { accountid: 5b1c7e20-3f4a-4d6b-9c8d-0e1f2a3b4c5d, name: Vogel Lifts, statecode: 0 }
        output: { id: 5b1c7e20-3f4a-4d6b-9c8d-0e1f2a3b4c5d, name: Vogel Lifts, blocked: false }
feeds:
  partners:
    title: Changed business partners
    every: PT5M
    request:
      path: /accounts
      headers: { prefer: 'odata.track-changes,odata.maxpagesize=1000' }
      query: '{ "$select": "accountid,name,statecode" }'
    # The link to later changes has expired.
    errors: [ { when: '$status >= 400 and .error.code == "0x80044352"', means: start-over } ]
    records: .value[]
    next_page: odata
    resume: .["@odata.deltaLink"]
    map: '{ id: (.accountid // .id), name, blocked: (.statecode == 1) }'
    deleted: '.["@odata.context"] // "" | endswith("$deletedEntity")'
    emit: partner.changed
    examples:
      - response:
          value:
            - { accountid: 5b1c7e20-3f4a-4d6b-9c8d-0e1f2a3b4c5d, name: Vogel Lifts, statecode: 1 }
            - { '@odata.context': $metadata#accounts/$deletedEntity, id: 6c2d8f31-4a5b-4e7c-8d9e-1f2a3b4c5d6e, reason: deleted }
          '@odata.deltaLink': https://system.example.com/accounts?$deltatoken=4711%2112%2f17%2f2026
        records: [ { id: 5b1c7e20-3f4a-4d6b-9c8d-0e1f2a3b4c5d, name: Vogel Lifts, blocked: true }, null ]
        cursor: https://system.example.com/accounts?$deltatoken=4711%2112%2f17%2f2026
      - { status: 400, response: { error: { code: '0x80044352' } }, error: start-over }
