# Asset management: Snipe-IT 8, REST API (https://snipe-it.readme.io/reference/api-overview).
# Ran against: recorded examples only.
# Secret: `token: …`, an API key of a user who can view people and assets, and check assets out and in.
# Snipe-IT escapes texts for HTML; `plain` undoes that.
kind: connector
name: snipeit
version: 2
title: Snipe-IT
parameters:
  url: { title: 'Address of Snipe-IT, e.g. https://assets.example.com' }
authentication: { bearer: { use: token } }
base: '{url}/api/v1'
headers: { accept: application/json }
check: { path: /users/me }
# Snipe-IT reports errors with status 200.
check_passed: .id != null
operations:
  findAsset:
    title: Finds an asset by its tag
    with: { type: object, required: [ tag ], additionalProperties: false, properties: { tag: { type: string, minLength: 1 } } }
    request: { path: '/hardware/bytag/{tag}' }
    response: |
      def plain: if type == "string" and contains("&") then gsub("&(?<name>amp|lt|gt|quot|#039);"; { amp: "&", lt: "<", gt: ">", quot: "\"", "#039": "'" }[.name]) else . end;
      { id, tag: .asset_tag, name, serial, model: .model.name, status: .status_label.name, available: (.user_can_checkout == true),
        holder: (if .assigned_to.type == "user" then .assigned_to.username else null end) } | map_values(plain)
    errors: [ { when: '$status == 200 and .status == "error"', type: not-found } ]
    result: { type: object, properties: { tag: { type: string } } }
    examples:
      - with: { tag: '843812933' }
        request: { method: GET, url: https://system.example.com/api/v1/hardware/bytag/843812933 }
        response:
          id: 1
          name: ''
          asset_tag: '843812933'
          serial: f294c22f-8232-3e38-a31d-84578032ff7a
          model: { id: 1, name: 'Macbook Pro 13&quot;' }
          status_label: { id: 1, name: Ready to Deploy, status_type: deployable, status_meta: deployable }
          assigned_to: null
          updated_at: { datetime: '2023-01-19 06:42:33', formatted: 'Thu Jan 19, 2023 6:42AM' }
          user_can_checkout: true
        output: { id: 1, tag: '843812933', name: '', serial: f294c22f-8232-3e38-a31d-84578032ff7a, model: 'Macbook Pro 13"', status: Ready to Deploy, available: true, holder: null }
      - { with: { tag: nn }, response: { status: error, messages: Asset does not exist. }, error: not-found }
      - { with: { tag: nn }, status: 429, response: { status: error, messages: Too many requests }, error: communication }
  checkOut:
    title: Hands an asset out to a person
    with:
      type: object
      required: [ id, person ]
      additionalProperties: false
      properties:
        id: { type: integer, description: 'Id of the asset, from findAsset' }
        person: { type: string, minLength: 1, description: E-mail address }
        note: { type: string }
    prepare:
      request: { path: /users, query: '{ email: .person, limit: 10 }' }
      keep: '{ user: .body.rows[0].id }'
    request:
      method: POST
      path: '/hardware/{id}/checkout'
      body: '{ checkout_to_type: "user", assigned_user: $prepared.user, note: (.note // "Spalla") }'
    idempotency:
      lookup:
        request: { path: '/hardware/{id}' }
        found: 'if (.id // .status) == null then error("the response is not an asset") elif .id and .assigned_to.type == "user" and .assigned_to.id == $prepared.user then { status: "success", payload: { asset: .asset_tag } } else null end'
    response: |
      def plain: if type == "string" and contains("&") then gsub("&(?<name>amp|lt|gt|quot|#039);"; { amp: "&", lt: "<", gt: ">", quot: "\"", "#039": "'" }[.name]) else . end;
      { id: $with.id, tag: (.payload.asset | plain) }
    errors:
      - { when: '$status == 200 and .rows == []', type: unknown-person }
      - { when: '$status == 200 and .status == "error" and (.messages | tostring | test("not exist|not found"))', type: not-found }
      - { when: '$status == 200 and .status == "error"', type: not-available }
    result: { type: object, properties: { tag: { type: string } } }
    examples:
      - with: { id: 1, person: vera@example.com }
        request:
          method: POST
          url: https://system.example.com/api/v1/hardware/1/checkout
          body: { checkout_to_type: user, assigned_user: 2, note: Spalla }
        prepare: { response: { total: 1, rows: [ { id: 2, email: vera@example.com } ] }, output: { user: 2 } }
        response: { status: success, messages: Asset checked out successfully., payload: { asset: '843812933' } }
        output: { id: 1, tag: '843812933' }
        lookup: { response: { id: 1, asset_tag: '843812933', assigned_to: { id: 2, type: user } }, output: { id: 1, tag: '843812933' } }
      - { with: { id: 1, person: nn@example.com }, prepare: { response: { total: 0, rows: [] } }, error: unknown-person }
      - with: { id: 2119, person: vera@example.com }
        request: { prepared: { user: 2 } }
        response: { status: error, messages: 'Asset was not checked out, please try again', payload: { asset: pf-002119 } }
        error: not-available
  checkIn:
    title: Takes an asset back
    with:
      type: object
      required: [ id ]
      additionalProperties: false
      properties: { id: { type: integer, description: 'Id of the asset, from findAsset' }, note: { type: string } }
    request: { method: POST, path: '/hardware/{id}/checkin', body: '{ note: (.note // "Spalla") }' }
    idempotency:
      lookup:
        request: { path: '/hardware/{id}' }
        found: 'if (.id // .status) == null then error("the response is not an asset") elif .id and .assigned_to == null then { status: "success", payload: { asset: .asset_tag } } else null end'
    response: |
      def plain: if type == "string" and contains("&") then gsub("&(?<name>amp|lt|gt|quot|#039);"; { amp: "&", lt: "<", gt: ">", quot: "\"", "#039": "'" }[.name]) else . end;
      { id: $with.id, tag: (.payload.asset_tag // .payload.asset | plain) }
    errors:
      - { when: '$status == 200 and .status == "error" and (.messages | tostring | test("not exist|not found"))', type: not-found }
      - { when: '$status == 200 and .status == "error"', type: not-available }
    result: { type: object, properties: { tag: { type: string } } }
    examples:
      - with: { id: 1 }
        request: { method: POST, url: https://system.example.com/api/v1/hardware/1/checkin, body: { note: Spalla } }
        response: { status: success, messages: Asset checked in successfully., payload: { asset_tag: '843812933' } }
        output: { id: 1, tag: '843812933' }
      - { with: { id: 99 }, response: { status: error, messages: Asset not found }, error: not-found }
feeds:
  assets:
    title: Assets that changed their holder or status
    every: PT5M
    # The API cannot ask for changes only. The feed leaves half of the usual 120 requests in a minute to the operations.
    requests_per_minute: 60
    request: { path: /hardware, query: '{ limit: 500, offset: ($page // 0), sort: "id", order: "asc" }' }
    records: .rows[]
    next_page: '(($page // 0) + (.rows | length)) as $next | if (.rows | length) > 0 and $next < .total then $next else null end'
    map: |
      def plain: if type == "string" and contains("&") then gsub("&(?<name>amp|lt|gt|quot|#039);"; { amp: "&", lt: "<", gt: ">", quot: "\"", "#039": "'" }[.name]) else . end;
      { id, tag: .asset_tag, name, status: .status_label.name, holder: (if .assigned_to.type == "user" then .assigned_to.username else null end) } | map_values(plain)
    emit: asset.changed
    examples:
      - response:
          total: 1
          rows:
            - id: 1
              name: ''
              asset_tag: '843812933'
              status_label: { id: 1, name: Ready to Deploy, status_type: deployable, status_meta: deployed }
              assigned_to: { id: 2, username: vera, name: Vera Vogel, type: user }
        records: [ { id: 1, tag: '843812933', name: '', status: Ready to Deploy, holder: vera } ]
