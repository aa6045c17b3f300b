# Access control: Suprema BioStar 2, local API (https://bs2api.biostar2.com).
# Ran against: examples written from public descriptions only.
# Secret: user name and password of an operator. A level is the id of an access group. New cards are registered by serial number (CSN).
kind: connector
name: biostar
version: 2
title: Suprema BioStar 2
parameters:
  url: { title: 'Address of the server, e.g. https://biostar.example.com' }
  user_group: { title: Id of the user group for the people of Spalla, default: '1' }
  validity: { title: 'How the server reads the period of a user: utc or local', default: utc }
authentication:
  login:
    use: login
    request: { method: POST, path: /login, body: '{ User: { login_id: .username, password: .password } }' }
    token: '.headers["bs-session-id"]'
    header: bs-session-id
    lifetime: PT30M
base: '{url}/api'
limits: { concurrent: 2 }
check: { path: /doors, query: '{ limit: 1 }' }
check_passed: '(.DoorCollection)? // false'
doors:
  door_profile: biostar-door
  door_id: { type: string, pattern: '^[1-9][0-9]{0,9}$', title: Id of the door in BioStar }
  refusal: '.Response.code | values | tostring | select(. != "0") | "code \(.)"'
  functions: |
    def ok: select((.Response.code | tostring) == "0" and (.DeviceResponse.result | tostring) != "false");
    def offset:
      . as $at | if $parameters.validity == "utc" then 0 elif $parameters.validity == "local" then [ $offsets[] | select(.[0] <= $at) ][-1][1]
      else error("the parameter `validity` must be utc or local") end;
    def written: todate[:19] + ".00Z";
    def instant: fromdate | floor | . - (. - (. - 50400 | offset) | offset);
    def period: { start_datetime: (.from | . + offset | written), expiry_datetime: (.until | . + offset | written) };
    def door: { DoorCollection: { rows: [ { id: (.door | tonumber) } ] } };
    def hex: . as $number | "0x" + ([ (4096, 256, 16, 1) | ($number / . | floor) % 16 | if . > 9 then . + 87 else . + 48 end ] | implode);
    def flag($bit): (.status | tonumber / $bit | floor) % 2 == 1;
  # A code is the event code in hexadecimal. Its last two digits are details, such as the credential.
  reported_as:
    admitted: [ '0x10*', '0x12*', '0x13*', '0x15*', '0x16*', '0x1b*' ]
    refused: [ '0x11*', '0x14*', '0x17*', '0x18*', '0x19*', '0x1a*', '0x1c*' ]
    duress: [ '0x12*', '0x15*' ]
    forced: [ '0x54*' ]
    held: [ '0x55*' ]
    tampered: [ '0x40*', '0x46*', '0x47*' ]
    power-fault: [ '0x48*' ]
    fire-suspected: [ '0x66*', '0x67*', '0x5f04' ]
    burglary: [ '0x98*' ]
    panic: [ '0xc1*' ]
  ignored_codes:
    mask-and-temperature: [ '0x1d*', '0x1e*' ]
    users: [ '0x2*', '0xc0*' ]
    states-of-devices: [ '0x3*', '0x41*', '0x42*', '0x43*', '0x44*', '0x45*', '0x49*', '0x4d*', '0xc2*' ]
    buttons-and-relays: [ '0x4a*', '0x4b*', '0x4c*', '0x4f*', '0xc3*', '0xc4*', '0xc5*' ]
    door-states-and-modes: [ '0x50*', '0x51*', '0x52*', '0x53*', '0x5c*', '0x5d*', '0x5e*', '0x5f*' ]
    repeats-and-ends-of-alarms: [ '0x56*', '0x57*', '0x58*', '0x59*', '0x5a*', '0x5b*' ]
    zones: [ '0x6*', '0x9*', '0xa*', '0xb*' ]
    lifts: [ '0x7*' ]
  commands:
    unlock:
      steps: [ { request: { method: POST, path: /doors/open, body: door }, keep: 'ok | {}' } ]
      examples: [ { with: { door: '3' }, exchanges: [ { request: POST /doors/open, response: { Response: { code: '0' } } } ] } ]
    release:
      steps: [ { request: { method: POST, path: /doors/unlock, body: door }, keep: 'ok | {}' } ]
      examples: [ { with: { door: '3' }, exchanges: [ { request: POST /doors/unlock, response: { Response: { code: '0' } } } ] } ]
    keep-closed:
      steps: [ { request: { method: POST, path: /doors/lock, body: door }, keep: 'ok | {}' } ]
      examples: [ { with: { door: '3' }, exchanges: [ { request: POST /doors/lock, response: { Response: { code: '0' } } } ] } ]
    resume:
      steps: [ { request: { method: POST, path: /doors/release, body: door }, keep: 'ok | {}' } ]
      examples: [ { with: { door: '3' }, exchanges: [ { request: POST /doors/release, response: { Response: { code: '0' } } } ] } ]
access:
  limits: { cards_max: 8, card_length_max: 32, pins: false, name_bytes_max: 48, precision_seconds: 60, id_max: 2147483647 }
  put:
    steps:
      # Code 201: there is no such user.
      - &find
        request: { path: '/users/{id}' }
        tolerate: [ 400 ]
        keep: 'select(.User or (.Response.code | tostring) == "201") | { user: .User, registered: {} }'
      - each: '.cards[]'
        request: { path: /cards, query: '{ query: .item }' }
        keep: &register >-
          select(.CardCollection) | { registered: ($with.registered + ([ .CardCollection.rows[]? | select(.card_id == $with.item) | { (.card_id): .id } ] | add)) }
      - each: '(.cards - (.registered | keys))[]'
        request: { method: POST, path: /cards, body: '{ CardCollection: { rows: [ { card_id: .item, card_type: { id: "0", type: "1" } } ] } }' }
        keep: *register
      - when: '.user == null'
        request: { method: POST, path: /users, body: '{ User: ({ user_id: .id, name, user_group_id: { id: $parameters.user_group } } + period) }' }
        keep: 'ok | {}'
      - request:
          method: PUT
          path: /users/{id}
          body: '{ User: ({ name, disabled: "false", access_groups: [ { id: .levels[] } ], cards: [ { id: .registered[] } ] } + period) }'
        keep: 'ok | {}'
    examples:
      - with: { id: '901', name: Ada Berg, cards: [ '4711' ], levels: [ '2' ], from: 1767225600, until: 1767229200 }
        exchanges:
          - { request: GET /users/901, status: 400, response: { Response: { code: '201' } } }
          - { request: GET /cards, response: { CardCollection: { rows: [ { id: '8', card_id: '47110' } ] } } }
          - { request: POST /cards, response: { CardCollection: { rows: [ { id: '9', card_id: '4711' } ] } } }
          - { request: POST /users, response: &ok { Response: { code: '0' } } }
          - request: PUT /users/901
            body:
              User:
                name: Ada Berg
                disabled: 'false'
                access_groups: [ { id: '2' } ]
                cards: [ { id: '9' } ]
                start_datetime: '2026-01-01T00:00:00.00Z'
                expiry_datetime: '2026-01-01T01:00:00.00Z'
            response: *ok
  remove:
    steps: [ *find, { when: .user, request: { method: DELETE, path: '/users/{id}' }, keep: 'ok | {}' } ]
    examples:
      - with: { id: '901' }
        exchanges:
          - &found
            request: GET /users/901
            response:
              User:
                name: Ada Berg
                access_groups: [ { id: '2' } ]
                cards: [ { id: '9', card_id: '4711' } ]
                start_datetime: '2026-01-01T00:00:00.00Z'
                expiry_datetime: '2026-01-01T01:00:00.00Z'
          - { request: DELETE /users/901, response: *ok }
  read:
    steps: [ *find ]
    returns: >-
      .user | values | { name, cards: [ .cards[]?.card_id ], levels: [ select((.disabled | tostring) != "true") | .access_groups[]?.id ],
        from: (.start_datetime | instant), until: (.expiry_datetime | instant) }
    examples:
      - { with: { id: '901' }, exchanges: [ *found ], output: { name: Ada Berg, cards: [ '4711' ], levels: [ '2' ], from: 1767225600, until: 1767229200 } }
  list:
    steps:
      - request: { path: /users, query: '{ limit: 100, offset: (.page // 0) }' }
        keep: '.UserCollection | values | { records: [ .rows[]? | { id: .user_id } ] }'
    returns: '{ records, next: (if .records | length >= 100 then .page + 100 else null end) }'
    examples:
      - exchanges: [ { request: GET /users, response: { UserCollection: { rows: [ { user_id: '1' } ] } } } ]
        output: { records: [ { id: '1' } ], next: null }
streams:
  status:
    transport: poll
    every: PT5S
    read:
      steps:
        # Flags: 32 disconnected; 256 and 512 locked and unlocked by an emergency, 1024 and 2048 by an operator.
        - request: { method: POST, path: /doors/status, body: '{ monitoring_permission: true }' }
          searches: true
          tolerate: [ 200 ]
          keep: >-
            .DoorStatusCollection | values | { states: [ .rows[]? | select((.status // -1 | tonumber) >= 0 and (flag(32) | not))
              | { door: .door_id.id, open: { "true": true, "false": false }[.opened | tostring],
                  mode: (if flag(512) or flag(2048) and (flag(256) | not) then "held-open"
                         elif .unlocked | tostring | IN("1", "true") then "unlocked"
                         elif flag(256) or flag(1024) then "held-shut" else "normal" end) } ] }
      returns: '{ states }'
      examples:
        - exchanges:
            - request: POST /doors/status
              response: { DoorStatusCollection: { rows: [ { door_id: { id: '3' }, opened: 'false', status: '1024' }, { door_id: { id: '4' }, status: '32' } ] } }
          output: { states: [ { door: '3', open: false, mode: held-shut } ] }
        - exchanges: [ { request: POST /doors/status, response: { DoorStatusCollection: { rows: [ { door_id: { id: '3' }, status: '0' } ] } } } ]
          output: { states: [ { door: '3', open: null, mode: normal } ] }
        - exchanges:
            - request: POST /doors/status
              response: { DoorStatusCollection: { rows: [ { door_id: { id: '3' }, status: '1024', unlocked: 'true' } ] } }
          output: { states: [ { door: '3', open: null, mode: unlocked } ] }
  events:
    transport: poll
    every: PT3S
    read:
      steps:
        # Most events name only their reader.
        - request: { path: /doors }
          keep: >-
            .DoorCollection | values | { readers: ([ .rows[]? | { (.entry_device_id.id | values | tostring): { door: .id } },
              { (.exit_device_id.id | values | tostring): { door: .id, direction: "out" } } ] | add) }
        # A page continues at the last time; if all its events have that time, it grows.
        - request:
            method: POST
            path: /events/search
            body: >-
              { Query: { limit: (.cursor.limit // 200), orders: [ { column: "datetime", descending: false } ],
                conditions: [ { column: "datetime", operator: 3, values: [ (.cursor.from // (.since | written)), (.until | written) ] } ] } }
          searches: true
          keep: >-
            .EventCollection | values | [ .rows[]? ]
            | { cursor: (if length < ($with.cursor.limit // 200) then null
                else { from: .[-1].datetime, limit: (if .[0].datetime == .[-1].datetime then length * 2 else 200 end) } end), events: map(
              (.event_type_id.code | tonumber | hex) as $code
              | $with.readers[.device_id.id | tostring] as $reader
              | { door: ((.door_id[0].id)? // $reader.door), $code, id: "\(.device_id.id) \(.index) \(.datetime)", time: (.datetime | fromdate),
                  data: { record: (if $code[:4] == "0x18" then null else .user_id.user_id end), name: .user_id.name, direction: $reader.direction } }) }
      returns: '{ events, cursor, more: (.cursor != null) }'
      examples:
        - with: { since: 1767225000, until: 1767225600 }
          exchanges:
            - { request: GET /doors, response: { DoorCollection: { rows: [ { id: '3', entry_device_id: { id: '54' }, exit_device_id: { id: '55' } } ] } } }
            - request: POST /events/search
              response:
                EventCollection:
                  rows: [ { index: '6', datetime: '2026-01-01T00:00:00.00Z', device_id: { id: '55' }, event_type_id: { code: '4102' }, user_id: { user_id: '901' } } ]
          output:
            cursor: null
            more: false
            events: [ { door: '3', code: '0x1006', id: '55 6 2026-01-01T00:00:00.00Z', time: 1767225600, data: { record: '901', name: null, direction: out } } ]
