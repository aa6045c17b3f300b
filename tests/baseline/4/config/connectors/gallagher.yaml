# Access control: Gallagher Command Centre 9.00 or later, REST API (https://gallaghersecurity.github.io/cc-rest-docs/).
# Ran against: examples written from public descriptions only.
# Secret: the API key of a REST client. Licences: RESTCardholders, RESTEvents, RESTStatus, RESTOverrides. A level is the id of an access group.
kind: connector
name: gallagher
version: 2
title: Gallagher Command Centre
parameters:
  url: { title: 'Address of the server, e.g. https://cc.example.com:8904' }
  division: { title: Id of the division for the cardholders of Spalla, default: '2' }
  card_type: { title: Id of the card type }
authentication: { header: { use: key, name: authorization, prefix: 'GGL-API-KEY ' } }
base: '{url}'
headers: { accept: application/json }
limits: { concurrent: 4, timeout_ms: 20000 }
check: { path: /api }
check_passed: '(.features.events)? // false'
doors:
  door_profile: gallagher-door
  door_id: { type: string, pattern: '^[0-9A-Za-z]{1,20}$', title: Id of the door in Command Centre }
  # Command Centre makes its own ids. That of Spalla is the description of a cardholder, and the last name, because events have only names.
  functions: |
    def link: (.href // error("the server does not offer this; check the licence and the privileges of the operator")) | sub("^https?://[^/]+"; "");
    def item($kind): { href: "\($parameters.url | rtrimstr("/"))/api/\($kind)/\(.)" };
    def level: .accessGroup.href // "hidden" | split("/")[-1];
    def own_id: (strings | capture("^Spalla-(?<id>[0-9]+)$").id) // null;
    def validity: { from: (.from | todate), until: (.until | todate) };
    def names: { firstName: .name, lastName: "Spalla-\(.id)", description: "Spalla-\(.id)", authorised: true };
    def new_cards: map({ number: ., type: ($parameters.card_type | item("card_types")) });
    def new_groups($validity): map({ accessGroup: item("access_groups") } + $validity);
    def bound(f): if all(.[]; length > 0) then map(fromdate | floor) | f else null end;
    def record:
      [ .[] | select(.authorised) | .accessGroups[]? ] as $groups
      | { name: .[0].firstName, cards: [ .[].cards[]? | select(.status.type | IN("inactive", "expired") | not) | .number ],
          levels: ($groups | map(level)), from: ($groups | map(.from) | bound(min)), until: ($groups | map(.until) | bound(max)) };
  # A code is the type of the location, or else the English name of the event in lower case. Gallagher publishes no list of events.
  reported_as:
    admitted: [ moved ]
    refused: [ denied ]
    forced: [ forced door ]
    held: [ door open too long ]
  ignored_codes:
    seen-without-moving: [ observed ]
  commands:
    unlock:
      steps:
        - { request: { path: '/api/doors/{door}', query: '{ fields: "commands" }' }, keep: '{ command: (.commands.open | link) }' }
        - &act { request: { method: POST, path: '{+command}', body: '{}' }, keep: 'select($status == 204) | {}' }
      examples:
        - with: { door: '332' }
          exchanges:
            - { request: GET /api/doors/332, response: { commands: { open: { href: 'https://cc:8904/api/doors/332/open' } } } }
            - { request: POST /api/doors/332/open, status: 204 }
    keep-closed:
      steps:
        - &zone { request: { path: '/api/doors/{door}', query: '{ fields: "entryAccessZone" }' }, keep: '{ zone: (.entryAccessZone | link) }' }
        - { request: &commands { path: '{+zone}', query: '{ fields: "commands" }' }, keep: '{ command: (.commands.lockDown | link) }' }
        - *act
      examples:
        - with: { door: '332' }
          exchanges:
            - &door { request: GET /api/doors/332, response: &entry { id: '332', entryAccessZone: { href: 'https://cc:8904/api/access_zones/40' } } }
            - { request: GET /access_zones/40, response: { commands: { lockDown: { href: 'https://cc:8904/api/access_zones/40/lock_down' } } } }
            - { request: POST /40/lock_down, status: 204 }
    resume:
      steps:
        - *zone
        - when: .locked_down | length > 0
          request: &doors { path: /api/doors, query: '{ fields: "id,entryAccessZone", sort: "id", top: 10000 }' }
          keep: '{ is_shared: any(.results[] | select(.id | IN($with.locked_down[])) | .entryAccessZone | values; link == $with.zone) }'
        - when: 'if .is_shared then error("its zone stays locked until the lockdown of its other doors has ended") else true end'
          request: *commands
          keep: '{ command: (.commands.cancelLockDown | link) }'
        - *act
      examples:
        - with: { door: '332' }
          exchanges:
            - *door
            - &offer { request: GET /access_zones/40, response: { commands: { cancelLockDown: { href: 'https://cc:8904/api/access_zones/40/cancel_lock_down' } } } }
            - &cancel { request: POST /40/cancel_lock_down, status: 204 }
        - with: { door: '332', locked_down: [ '333' ] }
          exchanges:
            - *door
            - &zones
              request: GET /api/doors
              response: { results: [ { id: '333', entryAccessZone: { href: 'https://cc:8904/api/access_zones/40' } }, { id: '334' } ] }
          error: its zone stays locked
        - { with: { door: '332', locked_down: [ '334' ] }, exchanges: [ *door, *zones, *offer, *cancel ] }
access:
  limits: { cards_max: 8, card_length_max: 20, pins: false, name_bytes_max: 50, precision_seconds: 60, id_max: 9999999999 }
  put:
    steps:
      - &root { request: { path: /api }, keep: '{ cardholders: (.features.cardholders.cardholders | link) }' }
      - &find
        request:
          path: '{+cardholders}'
          query: '{ description: ("Spalla-\(.id)" | tojson), sort: "id", fields: "href,firstName,description,authorised,cards,accessGroups" }'
        keep: '{ found: [ .results[] | select((.description | own_id) == $with.id) ] }'
      # Twins, after a POST that arrived late.
      - { each: '.found[1:][] | link', request: { method: DELETE, path: '{+item}' } }
      # Without cards and groups, so that it opens nothing if it arrives after a removal.
      - when: '.found == []'
        request: { method: POST, path: '{+cardholders}', body: 'names + { division: ($parameters.division | item("divisions")) }' }
        keep: '{ found: [ { href: ($headers.location | strings) } ] } | select(.found != [])'
      - each: '.found[:1][] | link'
        request:
          method: PATCH
          path: '{+item}'
          body: >-
            . as $new | validity as $validity | (.found[0].cards // []) as $cards | (.found[0].accessGroups // []) as $groups | names
            + { cards: { add: (.cards - ($cards | map(.number)) | new_cards), remove: ($cards | map(select(.number | IN($new.cards[]) | not) | { href })) },
                accessGroups: { add: (.levels - ($groups | map(level)) | new_groups($validity)),
                                update: ($groups | map(select(level | IN($new.levels[])) | { href } + $validity)),
                                remove: ($groups | map(select(level | IN($new.levels[]) | not) | { href })) } }
    examples:
      - with: &record { id: '901', name: Ada Berg, cards: [ '4711' ], levels: [ '35', '36' ], from: 1767225600, until: 1767229200 }
        exchanges:
          - &api
            request: GET /api
            response:
              features:
                cardholders: { cardholders: { href: 'https://cc:8904/api/cardholders' } }
                events: { events: { href: 'https://cc:8904/api/events' } }
          - { request: GET /api/cardholders, response: { results: [] } }
          - { request: POST /api/cardholders, status: 201, headers: { location: 'https://cc:8904/api/cardholders/8' } }
          - { request: PATCH /api/cardholders/8, status: 204 }
      - with: *record
        exchanges:
          - *api
          - &found
            request: GET /api/cardholders
            response:
              results:
                - { href: 'https://cc:8904/api/cardholders/6', description: Spalla-9011 }
                - href: https://cc:8904/api/cardholders/7
                  firstName: Ada Berg
                  description: Spalla-901
                  authorised: true
                  cards: [ { href: 'https://cc:8904/api/cardholders/7/cards/a1', number: '815', status: { type: active } } ]
                  accessGroups:
                    - href: https://cc:8904/api/cardholders/7/access_groups/b1
                      accessGroup: { href: 'https://cc:8904/api/access_groups/35' }
                      from: '2026-01-01T00:00:00Z'
          - { request: PATCH /api/cardholders/7, status: 204 }
  remove:
    steps: [ *root, *find, { each: '.found[] | link', request: { method: DELETE, path: '{+item}' } } ]
    examples: [ { with: { id: '901' }, exchanges: [ *api, *found, { request: DELETE /api/cardholders/7, status: 204 } ] } ]
  read:
    steps: [ *root, *find ]
    returns: >-
      if .has_vanished and .found == []
      then error("it was renamed or deleted there; restore its description, or confirm at the record that it is deleted") else .found end
      | select(. != []) | record
    examples:
      - { with: { id: '901' }, exchanges: [ *api, *found ], output: { name: Ada Berg, cards: [ '815' ], levels: [ '35' ], from: 1767225600, until: null } }
      - { with: { id: '902' }, exchanges: [ *api, *found ] }
      - { with: { id: '902', has_vanished: true }, exchanges: [ *api, *found ], error: restore its description }
  list:
    steps:
      - *root
      - each: .page // .cardholders
        request: { path: '{+item}', query: 'if .page then {} else { sort: "id", top: 50, fields: "description" } end' }
        keep: '{ records: [ .results[] | { id: (.description | own_id) } ], next: ((.next | values | link) // null) }'
    returns: '{ records, next }'
    examples: [ { exchanges: [ *api, *found ], output: { records: [ { id: '9011' }, { id: '901' } ], next: null } } ]
streams:
  status:
    transport: poll
    every: PT15S
    read:
      steps:
        - request: *doors
          keep: '{ zones: ([ .results[] | { key: .id, value: (.entryAccessZone.href | values | split("/")[-1]) } ] | from_entries) }'
        - request: { method: POST, path: /api/items/updates, body: '{ itemIds: (.doors + [ .zones[.doors[]] | values ] | unique) }' }
          searches: true
          keep: >-
            def shows($flag): any(.statusFlags[]?; . == $flag);
            INDEX(.updates[]; .id) as $items | { states: [ $items[$with.doors[]] | select(shows("open") or shows("closed"))
              | { door: .id, open: shows("open"),
                  mode: (if shows("unlocked") then "unlocked"
                         elif shows("secure") and ($items[$with.zones[.id] // ""] | shows("lockedDown")) then "held-shut" else "normal" end) } ] }
      returns: '{ states }'
      examples:
        - with: { doors: [ '332', '333', '334' ] }
          exchanges:
            - { request: GET /api/doors, response: { results: [ *entry, { id: '334' } ] } }
            - request: POST /api/items/updates
              body: { itemIds: [ '332', '333', '334', '40' ] }
              response:
                updates:
                  - { id: '332', statusFlags: [ closed, locked, secure ] }
                  - { id: '333', statusFlags: [ controllerOffline ] }
                  - { id: '334', statusFlags: [ open, unlocked, secure ] }
                  - { id: '40', statusFlags: [ lockedDown, secure ] }
          output: { states: [ { door: '332', open: false, mode: held-shut }, { door: '334', open: true, mode: unlocked } ] }
        - with: { doors: [ '333' ] }
          exchanges:
            - *zones
            - request: POST /api/items/updates
              response: { updates: [ { id: '333', statusFlags: [ closed, unlocked, secure ] }, { id: '40', statusFlags: [ lockedDown ] } ] }
          output: { states: [ { door: '333', open: false, mode: unlocked } ] }
  events:
    transport: long-poll
    read:
      steps:
        - { when: '.cursor == null', request: { path: /api }, keep: '{ start: (.features.events.events | link) }' }
        - each: .cursor // .start
          request:
            path: '{+item}'
            query: >-
              if .start then { after: (.since | todate), source: (.doors | join(",")), top: 50, fields: "defaults,location" }
              elif .cursor | contains("deadline=") then {} else { deadline: 10 } end
          keep: >-
            { cursor: (.updates | link), more: (.events | length >= 50), events: [ .events[]
              | ((.location.type | select(IN("moved", "denied", "observed"))) // (.type.name // "unnamed" | ascii_downcase)) as $code
              | { door: .source.id, $code, id, time: (.time | fromdate),
                  data: { record: (.cardholder.lastName | own_id), user: .cardholder.id, name: .cardholder.name, card: .card.number,
                          direction: (if $code == "moved" and .location.afterLocation.outside then "out" else null end) } } ] }
      returns: '{ events, cursor, more }'
      examples:
        - with: { doors: [ '332' ], since: 1767225000 }
          exchanges:
            - *api
            - request: GET /api/events
              response:
                updates: { href: 'https://cc:8904/api/events/updates?pos=61' }
                events:
                  - id: '61'
                    time: '2026-01-01T00:00:00Z'
                    source: { id: '332' }
                    cardholder: { id: '7', name: 'Spalla-901, Ada Berg', lastName: Spalla-901 }
                    location: { type: moved, afterLocation: { outside: true } }
          output:
            cursor: /api/events/updates?pos=61
            more: false
            events:
              - { door: '332', code: moved, id: '61', time: 1767225600, data: { record: '901', user: '7', name: 'Spalla-901, Ada Berg', card: null, direction: out } }
        - with: { cursor: '/api/events/updates?pos=61' }
          exchanges: [ { request: GET /api/events/updates, response: { events: [], updates: { href: 'https://cc:8904/api/events/updates?pos=62' } } } ]
          output: { events: [], cursor: '/api/events/updates?pos=62', more: false }
