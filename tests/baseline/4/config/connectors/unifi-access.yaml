# Access control: UniFi Access 1.24.6 or later, developer API. QR codes need 3.3.10.
# Ran against: examples written from public descriptions only.
# Secret: an API token that may edit visitors and locations, and view credentials and the system log. A level is the id of a door group.
kind: connector
name: unifi-access
version: 2
title: UniFi Access
parameters:
  url: { title: 'Address of the console, e.g. https://10.0.0.1:12445' }
  pin_length: { title: 'Digits of a PIN, as set in the console', default: '8' }
authentication: { bearer: { use: token } }
base: '{url}/api/v1/developer'
headers: { accept: application/json }
check: { path: /doors }
check_passed: '(.code == "SUCCESS")? // false'
errors: [ { when: .code == "CODE_ACCESS_TOKEN_INVALID", means: login-refused } ]
doors:
  door_profile: unifi-door
  door_id: { type: string, pattern: '^[0-9a-f-]{36}$', title: Id of the door in UniFi Access }
  refusal: '.code | select(. != "SUCCESS")'
  # Everybody is a visitor there, because only visitors have an end. The last name has the id of Spalla: nothing else can be searched for.
  functions: |
    def data: select(.code == "SUCCESS") | .data;
    def own_id: (strings | capture("Spalla-(?<id>[0-9]+)$").id) // null;
    def is_ended: .status | IN("VISITED", "CANCELLED", "NO_VISIT");
    def visitor:
      { first_name: .name, last_name: "Spalla-\(.id)", visit_reason: "Others", start_time: .from, end_time: (.until - 1),
        resources: [ .levels[] | { id: ., type: "door_group" } ] };
  # A code is the result of the event, or REMOTE. Whoever opens a door from afar, or for a caller at the doorbell, does not pass it.
  reported_as:
    admitted: [ ACCESS ]
    refused: [ BLOCKED ]
  ignored_codes:
    openings-without-a-person: [ REMOTE ]
    neither-granted-nor-denied: [ INCOMPLETE ]
  commands:
    unlock:
      steps: [ { request: { method: PUT, path: '/doors/{door}/unlock', body: '{}' }, keep: &done 'data | {}' } ]
      examples:
        - { with: { door: d1 }, exchanges: [ { request: PUT /doors/d1/unlock, response: &ok { code: SUCCESS } } ] }
        - { with: { door: d1 }, exchanges: [ { request: PUT /doors/d1/unlock, response: { code: CODE_DEVICE_DEVICE_OFFLINE } } ], error: OFFLINE }
    release:
      steps: [ { request: { method: PUT, path: '/doors/{door}/lock_rule', body: '{ type: "keep_unlock" }' }, keep: *done } ]
      examples: [ { with: { door: d1 }, exchanges: [ { request: PUT /doors/d1/lock_rule, response: *ok } ] } ]
    keep-closed:
      steps: [ { request: { method: PUT, path: '/doors/{door}/lock_rule', body: '{ type: "keep_lock" }' }, keep: *done } ]
      examples: [ { with: { door: d1 }, exchanges: [ { request: PUT /doors/d1/lock_rule, response: *ok } ] } ]
    resume:
      steps: [ { request: { method: PUT, path: '/doors/{door}/lock_rule', body: '{ type: "reset" }' }, keep: *done } ]
      examples: [ { with: { door: d1 }, exchanges: [ { request: PUT /doors/d1/lock_rule, response: *ok } ] } ]
access:
  # A card is one that is enrolled in UniFi Access, by the number that it shows there. UniFi accepts no QR codes but its own.
  limits: { cards_max: 4, card_length_max: 9, pins: true, name_bytes_max: 50, precision_seconds: 60, id_max: 9999999999 }
  put:
    steps:
      - &find
        request: { path: /visitors, query: '{ keyword: "Spalla-\(.id)", page_num: 1, page_size: 200, "expand[]": [ "resource", "nfc_card", "pin_code" ] }' }
        keep: >-
          data | select(length < 200) | [ .[]? | select(.last_name == "Spalla-\($with.id)") ]
          | { found: ., known: map(select(is_ended | not))[0] }
      # A visit that has ended cannot be opened again.
      - each: '(.found - [ .known ])[].id'
        request: &delete { method: DELETE, path: '/visitors/{item}', query: '{ is_force: true }' }
        keep: *done
      - each: '.cards as $cards | .known.nfc_cards[]? | select(.id | IN($cards[]) | not) | .token'
        request: { method: PUT, path: '/visitors/{known.id}/nfc_cards/delete', body: '{ token: .item }' }
        keep: *done
      - { when: .known.pin_code.token, request: { method: DELETE, path: '/visitors/{known.id}/pin_codes' }, keep: *done }
      - { when: .known, request: { method: PUT, path: '/visitors/{known.id}', body: visitor }, keep: *done }
      - { when: '.known == null', request: { method: POST, path: /visitors, body: visitor }, keep: 'data | { known: { id } }' }
      - { when: .pin, request: { method: PUT, path: '/visitors/{known.id}/pin_codes', body: '{ pin_code: .pin }' }, keep: *done }
      # A code that the visitor has already must stay.
      - when: '.cards == [] and .pin == null'
        request: &download { path: '/credentials/qr_codes/download/{known.id}', headers: { accept: '*/*' } }
        tolerate: [ 200, 400, 404 ]
        keep: &picture 'if type == "string" then select(startswith("iVBORw0KGgo")) | { picture: . } else select(.code) | { lacks_code: true } end'
      - { when: .lacks_code, request: { method: PUT, path: '/visitors/{known.id}/qr_codes', body: '{}' }, keep: *done }
      - when: '.cards - [ .known.nfc_cards[]?.id ] != []'
        request: { path: /credentials/nfc_cards/tokens, query: '{ page_num: 1, page_size: 1000 }' }
        keep: 'data | { enrolled: . }'
      - each: >-
          (.cards - [ .known.nfc_cards[]?.id ])[] as $card
          | first(.enrolled[]? | select(.display_id == $card) | .token) // error("a card is not enrolled in UniFi Access; enrol it there")
        request: { method: PUT, path: '/visitors/{known.id}/nfc_cards', body: '{ token: .item, force_add: false }' }
        keep: *done
    examples:
      - with: { id: '901', name: Ada Berg, cards: [], pin: '481516', levels: [ g1 ], from: 1767225600, until: 1767229200 }
        exchanges:
          - { request: GET /visitors, response: { code: SUCCESS, data: [ { id: v0, last_name: Spalla-901, status: CANCELLED } ] } }
          - { request: DELETE /visitors/v0, response: *ok }
          - { request: POST /visitors, response: { code: SUCCESS, data: { id: v1 } } }
          - { request: PUT /visitors/v1/pin_codes, body: { pin_code: '481516' }, response: *ok }
      - with: { id: '901', name: Ada Berg, cards: [ '100002' ], levels: [ g1 ], from: 1767225600, until: 1767229200 }
        exchanges:
          - &found
            request: GET /visitors
            response:
              code: SUCCESS
              data:
                - { id: v2, last_name: Spalla-9011, status: ACTIVE }
                - id: v1
                  first_name: Ada Berg
                  last_name: Spalla-901
                  status: ACTIVE
                  start_time: 1767225600
                  end_time: 1767229199
                  nfc_cards: [ { id: '100001', token: t1 } ]
                  resources: [ { id: g1, type: door_group } ]
          - { request: PUT /visitors/v1/nfc_cards/delete, body: { token: t1 }, response: *ok }
          - { request: PUT /visitors/v1, response: *ok }
          - { request: GET /nfc_cards/tokens, response: { code: SUCCESS, data: [ { display_id: '100002', token: t2 } ] } }
          - { request: PUT /visitors/v1/nfc_cards, body: { token: t2, force_add: false }, response: *ok }
      - with: { id: '901', name: Ada Berg, cards: [], levels: [ g1 ], from: 1767225600, until: 1767229200 }
        exchanges:
          - &guest
            request: GET /visitors
            response: { code: SUCCESS, data: [ { id: v1, last_name: Spalla-901, status: UPCOMING, resources: [ { id: g1 } ] } ] }
          - { request: PUT /visitors/v1, response: *ok }
          - &no-code { request: GET /download/v1, response: { code: CODE_NOT_EXISTS } }
          - { request: PUT /visitors/v1/qr_codes, response: *ok }
  remove:
    steps: [ *find, { each: '.found[].id', request: *delete, keep: *done } ]
    examples: [ { with: { id: '901' }, exchanges: [ *found, { request: DELETE /visitors/v1, response: *ok } ] } ]
  read:
    steps:
      - *find
      - &code
        when: '.known | . and (.nfc_cards | length) == 0 and (.pin_code.token | length) == 0'
        request: *download
        tolerate: [ 200, 400, 404 ]
        keep: *picture
    returns: >-
      .lacks_code as $lacks_code | if .has_vanished and .found == []
      then error("it was renamed or deleted there; restore its last name, or confirm at the record that it is deleted") else .found end
      | select(. != [])
      | { name: .[0].first_name, cards: [ .[].nfc_cards[]?.id ], levels: [ .[] | select(is_ended or $lacks_code | not) | .resources[]?.id ],
          from: (map(.start_time) | min), until: (map(.end_time | values + 1) | max) }
    examples:
      - { with: { id: '901' }, exchanges: [ *found ], output: { name: Ada Berg, cards: [ '100001' ], levels: [ g1 ], from: 1767225600, until: 1767229200 } }
      - { with: { id: '902' }, exchanges: [ *found ] }
      - { with: { id: '902', has_vanished: true }, exchanges: [ *found ], error: restore its last name }
      - { with: { id: '901' }, exchanges: [ *guest, *no-code ], output: { name: null, cards: [], levels: [], from: null, until: null } }
  qr_code:
    steps: [ *find, *code ]
    returns: .picture
    examples: [ { with: { id: '901' }, exchanges: [ *guest, { request: GET /download/v1, response: iVBORw0KGgo= } ], output: iVBORw0KGgo= } ]
  list:
    steps:
      - request: { path: /visitors, query: '{ page_num: (.page // 1), page_size: 25 }' }
        keep: 'data | { records: [ .[]? | { id: (.last_name | own_id) } ] }'
    returns: '{ records, next: (if .records | length >= 25 then (.page // 1) + 1 else null end) }'
    examples: [ { exchanges: [ *found ], output: { records: [ { id: '9011' }, { id: '901' } ], next: null } } ]
streams:
  status:
    transport: poll
    every: PT10S
    read:
      steps:
        - { request: { path: /doors }, keep: 'data | { states: [], bound: INDEX(.[]? | select(.is_bind_hub); .id) }' }
        # Some hubs have no locking rules.
        - each: '.bound[.doors[]] | values'
          request: { path: '/doors/{item.id}/lock_rule' }
          tolerate: [ 200, 400, 404 ]
          keep: >-
            select(.code) | { states: ($with.states + [ select(.code != "CODE_DEVICE_DEVICE_OFFLINE")
              | (if $with.item.door_lock_relay_status == "unlock" then "unlocked" else "held-shut" end) as $shut
              | { door: $with.item.id, open: { open: true, close: false }[$with.item.door_position_status // ""],
                  mode: ({ keep_unlock: "held-open", keep_lock: $shut }[(.data.type)? // ""] // "normal") } ]) }
      returns: '{ states }'
      examples:
        - with: { doors: [ d1, d2, d3 ] }
          exchanges:
            - request: GET /doors
              response: { code: SUCCESS, data: [ { id: d1, is_bind_hub: true, door_position_status: close }, { id: d2, is_bind_hub: true } ] }
            - { request: GET /doors/d1/lock_rule, response: { code: SUCCESS, data: { type: keep_lock } } }
            - { request: GET /doors/d2/lock_rule, response: { code: CODE_DEVICE_API_NOT_SUPPORTED } }
          output: { states: [ { door: d1, open: false, mode: held-shut }, { door: d2, open: null, mode: normal } ] }
        - with: { doors: [ d1 ] }
          exchanges:
            - { request: GET /doors, response: { code: SUCCESS, data: [ { id: d1, is_bind_hub: true, door_lock_relay_status: unlock } ] } }
            - { request: GET /doors/d1/lock_rule, response: { code: SUCCESS, data: { type: keep_lock } } }
          output: { states: [ { door: d1, open: null, mode: unlocked } ] }
  events:
    transport: poll
    every: PT2S
    read:
      steps:
        - request:
            method: POST
            path: /system/logs
            query: '{ page_num: (.cursor // 1), page_size: 25 }'
            body: '{ topic: "door_openings", since, until }'
          searches: true
          keep: >-
            data | { more: (.hits | length >= 25), events: [ .hits[]?._source
              | (if .authentication.credential_provider // "" | (startswith("REMOTE") or . == "CALL") then "REMOTE" else .event.result // "unnamed" end) as $code
              | ({ ACCESS: "admitted", BLOCKED: "refused" }[$code] // $code) as $kind
              | ((.actor.id | select(length > 0)) // (.authentication | select(.credential_provider == "NFC") | .issuer) // "") as $who
              | { door: first(.target[]? | select(.type == "door") | .id), $code, id: "\(.event.published) \($kind) \($who)",
                  time: (.event.published / 1000),
                  data: ({ direction: (if any(.target[]; .id == "door_entry_method" and .display_name == "exit") then "out" else null end) }
                    + (.actor | if .id | length > 0 then { record: (.display_name | own_id), user: .id[:8], name: .display_name } else {} end)) } ] }
      returns: '{ events, more, cursor: (if .more then (.cursor // 1) + 1 else null end) }'
      examples:
        - with: { since: 1767225000, until: 1767225600 }
          exchanges:
            - request: POST /system/logs
              response:
                code: SUCCESS
                data:
                  hits:
                    - _source:
                        actor: { id: v1, display_name: Ada Berg Spalla-901 }
                        authentication: { credential_provider: NFC }
                        event: { published: 1767225600000, result: ACCESS }
                        target: [ { type: device_config, id: door_entry_method, display_name: exit }, { type: door, id: d1 } ]
                    - _source:
                        actor: { id: '' }
                        authentication: { credential_provider: NFC, issuer: 04A1B2C3 }
                        event: { published: 1767225600000, result: BLOCKED }
                        target: [ { type: door, id: d1 } ]
                    - _source:
                        actor: { id: '' }
                        authentication: { credential_provider: CALL }
                        event: { published: 1767225600000, result: ACCESS }
                        target: [ { type: door, id: d1 } ]
          output:
            more: false
            cursor: null
            events:
              - { door: d1, code: ACCESS, id: 1767225600000 admitted v1, time: 1767225600, data: { direction: out, record: '901', user: v1, name: Ada Berg Spalla-901 } }
              - { door: d1, code: BLOCKED, id: 1767225600000 refused 04A1B2C3, time: 1767225600, data: { direction: null } }
              - { door: d1, code: REMOTE, id: '1767225600000 REMOTE ', time: 1767225600, data: { direction: null } }
