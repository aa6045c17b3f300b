# Access control: Kisi (https://api.kisi.io/docs).
# Ran against: examples written from public descriptions only.
# Secret: the API key of a user who exists only for Spalla, and may manage the locks, users and cards. A level is the id of a group.
kind: connector
name: kisi
version: 2
title: Kisi
parameters:
  url: { title: Address of the API, default: 'https://api.kisi.io' }
  account: { title: E-mail address of the user of the API key }
  domain: { title: Domain for the made-up e-mail addresses of the people of Spalla, default: spalla.invalid }
authentication: { header: { use: key, name: authorization, prefix: 'KISI-LOGIN ' } }
base: '{url}'
headers: { accept: application/json }
limits: { per_second: 4, concurrent: 2 }
check: { path: /locks, query: '{ limit: 1 }' }
check_passed: 'type == "array"'
doors:
  door_profile: kisi-door
  door_id: { type: string, pattern: '^[1-9][0-9]{0,11}$', title: Id of the lock in Kisi }
  refusal: 'select($status >= 400) | .code'
  # The id of Spalla is in the e-mail address of a user, which the API cannot change. Filters are applied again, in case Kisi ignores one.
  functions: |
    def own_id: (strings | capture("^spalla-(?<id>[0-9]+)@").id) // null;
    def assignee: { assignee_type: "User", assignee_id: .user.id };
    def assigned($user): arrays | select(length < 250) | map(select(.assignee_type == "User" and .assignee_id == $user.id));
    def uid: ascii_upcase | gsub("[ :-]"; "") | if length % 2 == 1 then "0" + . else . end;
    def time: if . then fromdate | floor else null end;
    def role:
      { id, level: (if .role_id == "group_basic" then .applies_to_id | tostring else .role_id end), from: (.valid_from | time), until: (.valid_until | time) };
    def fitting: . as $new | [ .roles[] | select((.level | IN($new.levels[])) and .from == $new.from and .until == $new.until) ];
    def new_cards: (.cards | map(uid)) - (.held | map(.uid));
  # A code is the action of the event. Kisi lists events only by their titles.
  reported_as:
    admitted: [ unlock ]
    refused: [ unlock-failed, unlock_failed ]
    forced: [ 'force*' ]
    held: [ 'held*' ]
  ignored_codes:
    commands-of-spalla: [ own-action ]
  commands:
    unlock:
      steps: [ { request: { method: POST, path: '/locks/{door}/unlock', body: '{}' }, keep: 'select(.message == "Unlocked!") | {}' } ]
      examples: [ { with: { door: '7' }, exchanges: [ { request: POST /locks/7/unlock, response: { message: Unlocked! } } ] } ]
    keep-closed:
      steps: [ { request: { method: POST, path: '/locks/{door}/lock_down', body: '{}' }, keep: &done 'select($status == 204) | {}' } ]
      examples: [ { with: { door: '7' }, exchanges: [ { request: POST /locks/7/lock_down, status: 204 } ] } ]
    resume:
      steps: [ { request: { method: POST, path: '/locks/{door}/cancel_lockdown', body: '{}' }, keep: *done } ]
      examples: [ { with: { door: '7' }, exchanges: [ { request: POST /locks/7/cancel_lockdown, status: 204 } ] } ]
access:
  limits: { enrolled_only: true, cards_max: 4, card_length_max: 23, pins: false, name_bytes_max: 100, precision_seconds: 60, id_max: 9999999999 }
  put:
    steps:
      - &find
        request: { path: /users, query: '{ query: "spalla-\(.id)@", limit: 100 }' }
        keep: 'arrays | select(length < 100) | { user: map(select((.email | own_id) == $with.id))[0], roles: [], held: [] }'
      - &roles
        when: .user
        request: { path: /role_assignments, query: 'assignee + { limit: 250 }' }
        keep: '{ roles: (assigned($with.user) | map(role)) }'
      - &held
        when: .user
        request: { path: /card_assignments, query: 'assignee + { limit: 250 }' }
        keep: '{ held: (assigned($with.user) | map({ id, card_id, status })) }'
      - &numbers
        when: '.held != []'
        request: { path: /cards, query: '{ ids: (.held | map(.card_id | tostring) | join(",")), limit: 250 }' }
        keep: 'arrays | INDEX(.[]; .id) as $cards | { held: ($with.held | map(. + { uid: ($cards[.card_id | tostring].uid // "none" | uid) })) }'
      - each: '(.cards | map(uid)) as $cards | .held[] | select(.uid | IN($cards[]) | not) | .id'
        request: &unassign { method: DELETE, path: '/card_assignments/{item}' }
      - { each: '(.roles - fitting)[].id', request: { method: DELETE, path: '/role_assignments/{item}' } }
      - each: >-
          if any(.levels[]; test("^[0-9]+$") | not) then error("a level must be the id of a group")
          else new_cards | map(., ascii_downcase) | unique[] end
        request: { path: /cards, query: '{ uid: .item, status: "unassigned" }' }
        keep: 'arrays | { free: ($with.free + INDEX(.[] | select(.uid and (.assigned | not)); .uid | uid)) }'
      - when: >-
          if any(.free[new_cards[]]; . == null) then error("a card is not enrolled in Kisi, or somebody else has it there") else .user == null end
        request:
          method: POST
          path: /users
          body: '{ user: { name, email: "spalla-\(.id)@\($parameters.domain)", confirm: true, send_emails: false, password_flow_enabled: false } }'
        keep: 'select(.id) | { user: . }'
      - when: '.user.name != .name or (.user.access_enabled | not)'
        request: { method: PATCH, path: '/users/{user.id}', body: '{ user: { name, access_enabled: true } }' }
      - each: '(.levels - (fitting | map(.level)))[] | tonumber'
        request:
          method: POST
          path: /role_assignments
          body: >-
            { role_assignment: (assignee + { role_id: "group_basic", applies_to_type: "Group", applies_to_id: .item, notify: false,
              valid_from: (.from | todate), valid_until: (.until | todate) }) }
      - each: '.free[new_cards[]].id'
        request: { method: POST, path: /card_assignments, body: '{ card_assignment: (assignee + { card_id: .item }) }' }
        keep: 'select(.id) | { inactive: ($with.inactive + [ select(.status != "activated") | .id ]) }'
      - { each: '.inactive[]?', request: { method: POST, path: '/card_assignments/{item}/activate', body: '{}' } }
    examples:
      - with: &record { id: '901', name: Ada Berg, cards: [ '4112233' ], levels: [ '35' ], from: 1767225600, until: 1767229200 }
        exchanges:
          - &user
            request: GET /users
            response: [ { id: 4, email: ben@example.com }, &ada { id: 5, email: spalla-901@spalla.invalid, name: Ada Berg, access_enabled: true } ]
          - &old-role
            request: GET /role_assignments
            response:
              - { id: 60, assignee_type: User, assignee_id: 4, role_id: group_basic, applies_to_id: 36 }
              - { id: 61, assignee_type: User, assignee_id: 5, role_id: group_basic, applies_to_id: 35, valid_from: '2026-01-01T00:00:00Z' }
          - &old-card { request: GET /card_assignments, response: [ { id: 71, assignee_type: User, assignee_id: 5, card_id: 8, status: activated } ] }
          - &old-number { request: GET /cards, response: [ { id: 8, uid: 04a1b2c3 } ] }
          - &unassigned { request: DELETE /card_assignments/71, status: 204 }
          - { request: DELETE /role_assignments/61, status: 204 }
          - &free { request: GET /cards, response: [ { id: 9, uid: '04112233', assigned: false } ] }
          - &new-role
            request: POST /role_assignments
            body:
              role_assignment:
                assignee_type: User
                assignee_id: 5
                role_id: group_basic
                applies_to_type: Group
                applies_to_id: 35
                notify: false
                valid_from: '2026-01-01T00:00:00Z'
                valid_until: '2026-01-01T01:00:00Z'
          - { request: POST /card_assignments, response: { id: 72, status: deactivated } }
          - { request: POST /card_assignments/72/activate, status: 204 }
      - with: *record
        exchanges:
          - &nobody { request: GET /users, response: [] }
          - *free
          - { request: POST /users, response: *ada }
          - *new-role
          - request: POST /card_assignments
            body: { card_assignment: { assignee_type: User, assignee_id: 5, card_id: 9 } }
            response: { id: 72, status: activated }
      - with: *record
        exchanges: [ *nobody, { request: GET /cards, response: [ { id: 9, uid: '04112233', assigned: true } ] } ]
        error: somebody else
  remove:
    steps: [ *find, *held, { each: '.held[].id', request: *unassign }, { when: .user, request: { method: DELETE, path: '/users/{user.id}' } } ]
    examples:
      - { with: { id: '901' }, exchanges: [ *user, *old-card, *unassigned, { request: DELETE /users/5, status: 204 } ] }
      - { with: { id: '90' }, exchanges: [ *user ] }
  # Groups that differ in their validity count as having none.
  read:
    steps: [ *find, *roles, *held, *numbers ]
    returns: >-
      def common: unique | if length == 1 then .[0] else null end;
      select(.user) | { name: .user.name, cards: [ .held[] | select(.status == "activated") | .uid ],
        levels: [ select(.user.access_enabled) | .roles[].level ], from: ([ .roles[].from ] | common), until: ([ .roles[].until ] | common) }
    examples:
      - with: { id: '901' }
        exchanges: [ *user, *old-role, *old-card, *old-number ]
        output: { name: Ada Berg, cards: [ 04A1B2C3 ], levels: [ '35' ], from: 1767225600, until: null }
      - { with: { id: '90' }, exchanges: [ *user ] }
  list:
    steps:
      - { request: { path: /users, query: '{ limit: 100, offset: (.page // 0) }' }, keep: 'arrays | { records: map({ id: (.email | own_id) }) }' }
    returns: '{ records, next: (if .records | length >= 100 then .page + 100 else null end) }'
    examples: [ { exchanges: [ *user ], output: { records: [ { id: null }, { id: '901' } ], next: null } } ]
streams:
  status:
    transport: poll
    every: PT10S
    read:
      steps:
        - each: 'range(0; .doors | length; 100) as $first | .doors[$first:$first + 100]'
          request: { path: /locks, query: '{ ids: (.item | join(",")), limit: 100 }' }
          keep: >-
            arrays | { states: ($with.states + map(select(.online)
              | { door: .id, open, mode: (if .unlocked then "unlocked" elif .locked_down then "held-shut" else "normal" end) })) }
      returns: '{ states }'
      examples:
        - with: { doors: [ '7', '8' ] }
          exchanges: [ { request: GET /locks, response: [ { id: 7, online: true, open: false, locked_down: true }, { id: 8, online: false } ] } ]
          output: { states: [ { door: 7, open: false, mode: held-shut } ] }
        - with: { doors: [ '7' ] }
          exchanges: [ { request: GET /locks, response: [ { id: 7, online: true, open: false, locked_down: true, unlocked: true } ] } ]
          output: { states: [ { door: 7, open: false, mode: unlocked } ] }
  events:
    transport: poll
    every: PT5S
    read:
      steps:
        - when: '.cursor == null'
          request: { method: POST, path: /event_sets, body: '{ event_set: { interval: "\(.since | todate)/\(.until | todate)", event_object_type: "Lock" } }' }
          searches: true
          keep: &set 'select(.status == "finished" or .status == "in_progress" and $with.cursor.waits < 40) | { set: . }'
        - { when: .cursor, request: { path: '/event_sets/{cursor.id}', query: '{ cursor: .cursor.page }' }, keep: *set }
      # What Spalla itself unlocks is no passage.
      returns: >-
        (.cursor.waits + 1) as $waits | .set
        | (if .status == "in_progress" then { id, waits: $waits } elif .cursor then { id, page: .cursor } else null end) as $next
        | { cursor: $next, more: ($next != null), events: [ .events[]?
            | (if .actor_email == $parameters.account then "own-action"
               elif .action == "unlock" and (.success | not) then "unlock-failed" else .action // "unnamed" end) as $code
            | { door: .object_id, $code, id: .uuid, time: (.created_at | fromdate),
                data: { record: (.actor_email | own_id), user: .actor_id, name: .actor_name } } ] }
      examples:
        - with: { since: 1767225000, until: 1767225600 }
          exchanges: [ { request: POST /event_sets, response: { id: 3, status: in_progress } } ]
          output: { cursor: { id: 3, waits: 1 }, more: true, events: [] }
        - with: { cursor: { id: 3, waits: 1 } }
          exchanges:
            - request: GET /event_sets/3
              response:
                id: 3
                status: finished
                events: [ { uuid: e1, action: unlock, success: false, object_id: 7, actor_id: 5, actor_name: Ben, created_at: '2026-01-01T00:00:00Z' } ]
          output: { cursor: null, more: false, events: [ { door: 7, code: unlock-failed, id: e1, time: 1767225600, data: { record: null, user: 5, name: Ben } } ] }
