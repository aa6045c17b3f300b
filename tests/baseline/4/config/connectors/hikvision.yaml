# Access control: one Hikvision terminal or controller (DS-K1T, DS-K2), ISAPI.
# Ran against: examples written from public descriptions and Spalla's own simulated controller only.
# Secret: user name and password of the device. A level is the number of one door.
kind: connector
name: hikvision
version: 2
title: Hikvision
parameters:
  url: { title: 'Address of the device, e.g. https://10.0.8.20' }
  exit_readers: { title: 'Numbers of the readers at which people leave, e.g. 2,4', default: none }
  plan: { title: Number of the schedule template that allows all hours, default: '1' }
authentication: { digest: { use: login } }
base: '{url}/ISAPI'
limits: { concurrent: 2, timeout_ms: 10000 }
check: { path: '/AccessControl/UserInfo/Count?format=json' }
check_passed: '(.UserInfoCount.userNumber)? // false'
doors:
  door_profile: hikvision-door
  # Door 65535 would be all doors.
  door_id: { type: string, pattern: '^[1-9][0-9]{0,2}$', title: 'Number of the door at the device, from 1' }
  refusal: 'if type == "string" then capture("<subStatusCode>(?<code>[A-Za-z]+)").code else .subStatusCode end | select(. != "ok")'
  # A device compares validity with the time on its display, whatever zone it claims. If that is the time of the building, it is expected to
  # follow the building's clock changes. The search for events has no serial numbers on some devices, so the id of an event has none.
  # A card of ten digits may be the code of a pass, which a hash of the id must not reveal.
  functions: |
    def wall: .[:19] + "Z" | fromdate;
    def site_offset: . as $at | [ $offsets[] | select(.[0] <= $at) ][-1][1];
    def offset($clock): if $clock.offset == ($now | site_offset) then site_offset else $clock.offset end;
    def to_local($clock): (. + offset($clock) | todate)[:19];
    def from_local($clock): wall | (. - (. - 50400 | offset($clock))) as $early | . - ($early | offset($clock));
    def search($position): { searchID: "spalla-\($now)", searchResultPosition: $position, maxResults: 10 };
    def of_person: search(0) + { searchID: "\(.id)-\($now)", EmployeeNoList: [ { employeeNo: .id } ] };
    def results: select(.responseStatusStrg);
    def event($clock):
      (.employeeNoString // "") as $who
      | (.cardReaderNo | tostring | IN($parameters.exit_readers | split(",")[] | trim)) as $leaves
      | (if $who == "" then .cardNo // "" | tostring | if test("^0*[1-9][0-9]{9}$") then .[-2:] else . end else $who end) as $mark
      | { door: ((.doorNo | select(. > 0)) // (.cardReaderNo | select(. > 0) | (. + 1) / 2 | floor) // (if .major == 5 then 1 else "*" end)),
          code: "\(.major)/\(.minor)", id: "\(.time[:19]) \(if .major == 5 then "" else "\(.major)/" end)\(.minor) \($mark)",
          time: (if .currentEvent then null else (.time | fromdate) - $clock.ahead end), replayed: (.currentEvent == false),
          data: { record: $who, name, card: .cardNo, direction: (if $leaves then "out" else null end),
                  reason: { "5/6": "no-grant", "5/7": "outside-schedule", "5/8": "expired", "5/9": "unknown-badge" }["\(.major)/\(.minor)"] } };
  # A code is the major and the minor type of an event, in decimal.
  reported_as:
    admitted: [ 5/1, 5/2, 5/16, 5/34, 5/38, 5/40, 5/43, 5/46, 5/54, 5/57, 5/60, 5/63, 5/66, 5/69, 5/72, 5/75, 5/77, 5/101, 5/105, 5/153,
      5/156, 5/159, 5/179, 5/181, 5/190 ]
    refused: [ 5/3, 5/4, 5/5, 5/6, 5/7, 5/8, 5/9, 5/10, 5/11, 5/12, 5/13, 5/14, 5/15, 5/36, 5/39, 5/41, 5/42, 5/44, 5/45, 5/47, 5/48, 5/49,
      5/55, 5/56, 5/58, 5/59, 5/61, 5/62, 5/64, 5/65, 5/67, 5/68, 5/70, 5/71, 5/73, 5/74, 5/76, 5/78, 5/79, 5/80, 5/94, 5/102, 5/103, 5/104,
      5/112, 5/113, 5/117, 5/118, 5/119, 5/120, 5/139, 5/148, 5/150, 5/151, 5/152, 5/154, 5/155, 5/157, 5/160, 5/162, 5/163, 5/164, 5/168,
      5/169, 5/170, 5/171, 5/180, 5/195 ]
    forced: [ 5/27, 5/135, 5/136 ]
    held: [ 5/28 ]
    duress: [ 1/1034 ]
    panic: [ 1/1052 ]
    fire-suspected: [ 1/1045, 1/1046, 1/1048, 1/1060, 5/52 ]
    hazard: [ 1/1032 ]
    tampered: [ 1/1024, 1/1025, 1/1026, 1/1028, 1/1030, 1/1036, 1/1039, 1/1054, 1/1058, 5/83, 5/84, 5/85, 5/86, 5/87, 5/88, 5/89, 5/90,
      5/91 ]
    jammed: [ 5/92, 5/93 ]
    power-fault: [ 2/1027, 2/1029, 2/1041 ]
  ignored_codes:
    door-states-and-modes: [ 5/17, 5/18, 5/19, 5/20, 5/21, 5/22, 5/23, 5/24, 5/25, 5/26, 5/29, 5/30, 5/31, 5/32, 5/53, 5/81, 5/82, 5/130,
      5/132 ]
    steps-before-a-decision: [ 5/33, 5/35, 5/50 ]
    calls-and-messages: [ 5/37, 5/51, 5/114, 5/115 ]
    lift-relays: [ 5/95, 5/96, 5/97, 5/98, 5/99, 5/100 ]
    movements-in-a-lane: [ 5/133, 5/134, 5/137, 5/138, 5/140, 5/141 ]
    ends-of-alarms: [ 1/1027, 1/1029, 1/1031, 1/1033, 1/1040, 1/1047, 1/1049, 1/1053, 1/1055, 1/1059, 1/1061 ]
    maintenance: [ 1/1035, 1/1037, 1/1038, 1/1050, 1/1051, 1/1088, 1/1090, 5/142, 5/172, 5/173, 5/174, 5/175, 5/176, 5/177, 5/178, 5/193 ]
    states-of-modules: [ 2/39, 2/58, 2/59, '2/102*', '2/103*', '2/104*', '2/105*', '2/106*', '2/107*', '2/108*', 2/1101, 2/1102 ]
    operations: [ '3/*' ]
  commands:
    unlock:
      steps:
        - request:
            method: PUT
            path: /AccessControl/RemoteControl/door/{door}
            headers: { content-type: application/xml }
            encoding: text
            body: '"<RemoteControlDoor><cmd>open</cmd></RemoteControlDoor>"'
          keep: &done 'select(if type == "string" then test("<statusCode>[01]<") else .statusCode | IN(0, 1) end) | {}'
      examples:
        - with: { door: '2' }
          exchanges: [ { request: PUT /door/2, response: '<ResponseStatus><statusCode>1</statusCode></ResponseStatus>' } ]
        - with: { door: '2' }
          exchanges: [ { request: PUT /door/2, response: '<ResponseStatus><subStatusCode>notSupport</subStatusCode></ResponseStatus>' } ]
          error: notSupport
    release:
      steps:
        - request:
            method: PUT
            path: /AccessControl/RemoteControl/door/{door}
            headers: { content-type: application/xml }
            encoding: text
            body: '"<RemoteControlDoor><cmd>alwaysOpen</cmd></RemoteControlDoor>"'
          keep: *done
      examples: [ { with: { door: '1' }, exchanges: [ { request: PUT /door/1, response: { statusCode: 1 } } ] } ]
    keep-closed:
      steps:
        - request:
            method: PUT
            path: /AccessControl/RemoteControl/door/{door}
            headers: { content-type: application/xml }
            encoding: text
            body: '"<RemoteControlDoor><cmd>alwaysClose</cmd></RemoteControlDoor>"'
          keep: *done
      examples: [ { with: { door: '1' }, exchanges: [ { request: PUT /door/1, response: { statusCode: 1 } } ] } ]
    resume:
      steps:
        - request:
            method: PUT
            path: /AccessControl/RemoteControl/door/{door}
            headers: { content-type: application/xml }
            encoding: text
            body: '"<RemoteControlDoor><cmd>close</cmd></RemoteControlDoor>"'
          keep: *done
      examples: [ { with: { door: '1' }, exchanges: [ { request: PUT /door/1, response: { statusCode: 1 } } ] } ]
access:
  limits: { door_levels: true, cards_max: 5, card_length_max: 20, pins: false, name_bytes_max: 32, precision_seconds: 1, id_max: 99999999 }
  put:
    steps:
      - &cards
        request: { method: POST, path: '/AccessControl/CardInfo/Search?format=json', body: '{ CardInfoSearchCond: of_person }' }
        searches: true
        keep: '.CardInfoSearch | results | { known: [ .CardInfo[]? | select(.employeeNo == $with.id) | .cardNo ] }'
      # One by one: an empty list would delete everybody's cards.
      - each: '(.known - .cards)[] | select(length > 0)'
        request: { method: PUT, path: '/AccessControl/CardInfo/Delete?format=json', body: '{ CardInfoDelCond: { CardNoList: [ { cardNo: .item } ] } }' }
        keep: *done
      - &clock
        request: { path: /System/time, decode: xml }
        keep: >-
          .Time.localTime[0] | (fromdate - $now) as $ahead
          | { clock: { zone: .[19:], east: (wall - fromdate), offset: ((wall - $now) / 900 | round * 900),
                       ahead: (if ($ahead | abs) > 2 then $ahead else 0 end) } }
      # `enable: false` would be access for ever.
      - request:
          method: PUT
          path: /AccessControl/UserInfo/SetUp?format=json
          body: >-
            .clock as $clock
            | if ($clock.offset | abs) > 50400 then error("the date of the device is wrong; set its clock")
              elif any(.levels[]; test("^[1-9][0-9]{0,2}$") | not) then error("a level must be the number of one door") else . end
            | { UserInfo: { employeeNo: .id, name, userType: "normal", doorRight: (.levels | join(",")),
                RightPlan: [ .levels[] | { doorNo: tonumber, planTemplateNo: $parameters.plan } ],
                Valid: { enable: true, timeType: "local", beginTime: (.from | to_local($clock)), endTime: (.until - 1 | to_local($clock)) } } }
        keep: *done
      - each: '(.cards - .known)[]'
        request:
          method: POST
          path: /AccessControl/CardInfo/Record?format=json
          body: '{ CardInfo: { employeeNo: .id, cardNo: .item, cardType: "normalCard" } }'
        keep: *done
    examples:
      - with: &record { id: '90000001', name: Ada Berg, cards: [ '4711' ], levels: [ '1' ], from: 1767225600, until: 1767229200 }
        exchanges:
          - &old-card
            request: POST /CardInfo/Search
            response: { CardInfoSearch: { responseStatusStrg: OK, CardInfo: [ { employeeNo: '90000001', cardNo: '815' } ] } }
          - { request: PUT /CardInfo/Delete, body: { CardInfoDelCond: { CardNoList: [ { cardNo: '815' } ] } }, response: { statusCode: 1 } }
          - &time { request: GET /System/time, response: '<Time><localTime>2026-01-01T08:00:00+08:00</localTime></Time>' }
          - request: PUT /UserInfo/SetUp
            body:
              UserInfo: &person
                employeeNo: '90000001'
                name: Ada Berg
                userType: normal
                doorRight: '1'
                RightPlan: [ { doorNo: 1, planTemplateNo: '1' } ]
                Valid: { enable: true, timeType: local, beginTime: '2026-01-01T08:00:00', endTime: '2026-01-01T08:59:59' }
            response: { statusCode: 1 }
          - { request: POST /CardInfo/Record, response: { statusCode: 1 } }
      - with: *record
        exchanges:
          - { request: POST /CardInfo/Search, response: { CardInfoSearch: { responseStatusStrg: NO MATCH } } }
          - { request: GET /System/time, response: '<Time><localTime>1970-01-01T08:00:00+08:00</localTime></Time>' }
        error: set its clock
  remove:
    steps:
      - &find
        request: { method: POST, path: '/AccessControl/UserInfo/Search?format=json', body: '{ UserInfoSearchCond: of_person }' }
        searches: true
        keep: >-
          .UserInfoSearch | results | [ .UserInfo[]? | select(.employeeNo == $with.id) ][0] as $person
          | select($person or .responseStatusStrg != "MORE") | { person: $person }
      - when: .person
        request: { method: PUT, path: '/AccessControl/UserInfo/Delete?format=json', body: '{ UserInfoDelCond: { EmployeeNoList: [ { employeeNo: .id } ] } }' }
        keep: *done
    examples:
      - with: { id: '90000001' }
        exchanges:
          - &found { request: POST /UserInfo/Search, response: { UserInfoSearch: { responseStatusStrg: OK, UserInfo: [ *person ] } } }
          - { request: PUT /UserInfo/Delete, body: { UserInfoDelCond: { EmployeeNoList: [ { employeeNo: '90000001' } ] } }, response: { statusCode: 1 } }
      - { with: { id: '90000002' }, exchanges: [ *found ] }
  # Some firmware returns no schedule templates, so only another one is a difference.
  read:
    steps: [ *find, *cards, *clock ]
    returns: >-
      .clock as $clock | .known as $cards | .person | values
      | (.doorRight // "" | split(",")) as $doors
      | [ .RightPlan[]? | select((.doorNo | tostring | IN($doors[])) and (.planTemplateNo // "" | tostring | IN("", $parameters.plan) | not)) ] as $other
      | { name, cards: $cards, levels: (if .userType == "blackList" then [] elif $other == [] then $doors else $doors + [ "schedule" ] end) }
        + (.Valid | if .enable then { from: (.beginTime | from_local($clock)), until: (.endTime | from_local($clock) + 1) } else {} end)
    examples:
      - with: { id: '90000001' }
        exchanges: [ *found, *old-card, *time ]
        output: { name: Ada Berg, cards: [ '815' ], levels: [ '1' ], from: 1767225600, until: 1767229200 }
      - with: { id: '90000001' }
        exchanges:
          - request: POST /UserInfo/Search
            response:
              UserInfoSearch:
                responseStatusStrg: OK
                UserInfo: [ { employeeNo: '90000001', name: Ada Berg, doorRight: '1', RightPlan: [ { doorNo: 1, planTemplateNo: '2' } ] } ]
          - *old-card
          - *time
        output: { name: Ada Berg, cards: [ '815' ], levels: [ '1', schedule ] }
  list:
    steps:
      - request: { method: POST, path: '/AccessControl/UserInfo/Search?format=json', body: '{ UserInfoSearchCond: (search(.page // 0) + { maxResults: 30 }) }' }
        searches: true
        keep: '.UserInfoSearch | results | { records: [ .UserInfo[]? | { id: .employeeNo } ], more: (.responseStatusStrg == "MORE") }'
    returns: '{ records, next: (if .more then .page + (.records | length) else null end) }'
    examples: [ { exchanges: [ *found ], output: { records: [ { id: '90000001' } ], next: null } } ]
streams:
  status:
    transport: poll
    every: PT5S
    read:
      steps:
        - request: { path: '/AccessControl/AcsWorkStatus?format=json' }
          keep: '.AcsWorkStatus | select(.doorStatus)'
      returns: >-
        { states: [ .doors[] as $door | ($door | tonumber - 1) as $index | select(.doorStatus[$index])
          | (if .doorLockStatus[$index] == 1 then "unlocked" else "held-shut" end) as $shut
          | { door: $door, mode: ({ "2": "held-open", "3": $shut }[.doorStatus[$index] | tostring] // "normal"),
              open: { "0": false, "1": true }[.magneticStatus[$index] | tostring] } ] }
      examples:
        - with: { doors: [ '2', '3' ] }
          exchanges: [ { request: GET /AcsWorkStatus, response: { AcsWorkStatus: { doorStatus: [ 4, 3 ], magneticStatus: [ 1, 0 ] } } } ]
          output: { states: [ { door: '2', mode: held-shut, open: false } ] }
        - with: { doors: [ '1' ] }
          exchanges: [ { request: GET /AcsWorkStatus, response: { AcsWorkStatus: { doorStatus: [ 3 ], doorLockStatus: [ 1 ] } } } ]
          output: { states: [ { door: '1', mode: unlocked, open: null } ] }
  live:
    transport: multipart
    read:
      steps:
        - *clock
        - request: { path: /Event/notification/alertStream }
          keep: >-
            select(.eventType) | { events: [ .dateTime as $time | .AccessControllerEvent | values
              | . + { time: $time, major: .majorEventType, minor: .subEventType } | event($with.clock) ] }
      returns: '{ events }'
      examples:
        - exchanges:
            - *time
            - request: GET /alertStream
              response:
                eventType: AccessControllerEvent
                dateTime: '2026-01-01T07:59:00+08:00'
                AccessControllerEvent: { majorEventType: 5, subEventType: 75, cardReaderNo: 1, employeeNoString: '17', name: Ben, serialNo: 9 }
          output:
            events: &events
              - door: 1
                code: 5/75
                id: 2026-01-01T07:59:00 75 17
                time: 1767225540
                replayed: false
                data: { record: '17', name: Ben, card: null, direction: null, reason: null }
  # Finds what the stream has missed.
  log:
    transport: poll
    every: PT30S
    read:
      steps:
        - *clock
        - request:
            method: POST
            path: /AccessControl/AcsEvent?format=json
            body: >-
              .clock as $clock | def shown: (. + $clock.ahead + $clock.east | todate)[:19] + $clock.zone;
              { AcsEventCond: (search(.cursor // 0)
                + { searchID: "log-\(.until)", major: 0, minor: 0, startTime: (.since | shown), endTime: (.until | shown) }) }
          searches: true
          keep: '.AcsEvent | results | { found: (.InfoList // []), more: (.responseStatusStrg == "MORE") }'
      returns: '.clock as $clock | { events: [ .found[] | event($clock) ], more, cursor: (if .more then .cursor + (.found | length) else null end) }'
      examples:
        - with: { since: 1767225000, until: 1767225600, cursor: 10 }
          exchanges:
            - *time
            - request: POST /AcsEvent
              response:
                AcsEvent:
                  responseStatusStrg: MORE
                  InfoList: [ { major: 5, minor: 75, time: '2026-01-01T07:59:00+08:00', doorNo: 1, employeeNoString: '17', name: Ben } ]
          output: { events: *events, more: true, cursor: 11 }
        - with: { since: 1767225000, until: 1767225600 }
          exchanges:
            - *time
            - request: POST /AcsEvent
              response:
                AcsEvent:
                  responseStatusStrg: OK
                  InfoList:
                    - { major: 5, minor: 9, time: '2026-01-01T07:59:00+08:00', cardNo: '4711' }
                    - { major: 5, minor: 9, time: '2026-01-01T07:59:00+08:00', cardNo: '1234567890' }
                    - { major: 1, minor: 1034, time: '2026-01-01T07:59:00+08:00', doorNo: 0 }
          output:
            more: false
            cursor: null
            events:
              - { door: 1, code: 5/9, id: '2026-01-01T07:59:00 9 4711', time: 1767225540, replayed: false,
                  data: { record: '', name: null, card: '4711', direction: null, reason: unknown-badge } }
              - { door: 1, code: 5/9, id: '2026-01-01T07:59:00 9 90', time: 1767225540, replayed: false,
                  data: { record: '', name: null, card: '1234567890', direction: null, reason: unknown-badge } }
              - { door: '*', code: 1/1034, id: '2026-01-01T07:59:00 1/1034 ', time: 1767225540, replayed: false,
                  data: { record: '', name: null, card: null, direction: null, reason: null } }
