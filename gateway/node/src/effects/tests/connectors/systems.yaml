# What the tests of all connectors need to know about each system, besides the examples of its connector.
#   check       the response to `check` if the connection works: `status`, `headers`, `body`
#   login       the response to a login with a password, if it returns a token
#   parameters  values that the connection needs
#   FEED        a model: jq from `{origin, method, path, query, body}` to the response. It has the records 1 to `$count`, which all changed in
#               the same second
#   /POINTER    the same for the list or a log of an access control system
#   directory   it answers over LDAP, and its model gets `{page, from}`
#   own protocol  its requests travel over HTTP only in these tests
#   count       more than fit into a page, if the connector decides its size. Otherwise, five records come in pages of two
troubles:
  login page: { headers: { content-type: text/html }, body: '<html><body><p>Please sign in</p></body></html>' }
  no body: {}
  empty object: { body: {} }
  error inside: { body: { error: { code: Internal, message: Ada Berg has 3141592653 } } }
  wrong address: { status: 404, body: Not found }
  refused: { status: 401, body: { status: error, message: Unauthorized } }
  busy: { status: 429, headers: { retry-after: '1' }, body: { status: error, message: Too many requests } }

definitions: |
  def changed: ($now[0:19] + "Z" | fromdateiso8601) - 3600;
  def iso: changed | todateiso8601;
  def sql: changed | strftime("%Y-%m-%d %H:%M:%S");
  def later($hours): changed + $hours * 3600 | todateiso8601;
  def number: . // 0 | tonumber;
  def page($after; $size): range($after + 1; ([ $after + $size, $count ] | min) + 1);
  def more($after): if $after + 2 < $count then $after + 2 | tostring else null end;
  def link($name; $value): if $value then "\(.origin)\(.path)?\($name)=\($value | @uri)" else null end;
  def padded: "0000\(.)" | .[-5:];
  def mail: "p\(.)@example.com";
  def holds($own; $sign; $value): { ">": ($own > $value), gt: ($own > $value), ">=": ($own >= $value), ge: ($own >= $value), "=": ($own == $value) }[$sign];
  def where($conditions): . as $record | select(all($conditions[]; holds($record[.[0]]; .[1]; .[2])));
  def directory($stamp; $form): (.page | number) as $at | (changed | strftime($form)) as $time | (.from[$stamp] <= $time) as $fits
    | { body: { next: more($at), entries: [ page($at; 2) | select($fits) | { cn: [ "Vera" ], mail: [ mail ], userPrincipalName: [ mail ],
        entryUUID: [ padded ], objectGUID: [ padded ], userAccountControl: [ "512" ], ($stamp): [ $time ] } ] } };
  def tracked(record): (.query["$skiptoken"] // (.query["$deltatoken"] | values | rtrimstr("!a/b")) // 0 | number) as $at
    | { body: ({ value: [ page($at; 2) | record ] } + if more($at) then { "@odata.nextLink": ((.path | split("/")[-1]) + "?$skiptoken=" + more($at)) }
        else { "@odata.deltaLink": link("$deltatoken"; "\($count)!a/b") } end) };

active-directory:
  directory: true
  check: { body: { entries: [ { objectClass: [ top ] } ] } }
  people: 'directory("whenChanged"; "%Y%m%d%H%M%S.0Z")'
bamboohr:
  check: { body: { data: [ { employeeId: '1', status: Active, workEmail: vera@example.com, _restrictedFields: [] } ] } }
  people: |
    (.query["page[after]"] | number) as $at
    | { body: { data: [ page($at; 2) | { employeeId: tostring, firstName: "Vera", status: "Active", workEmail: mail } ], meta: { page: { nextCursor: more($at) } } } }
biostar:
  check: { body: { DoorCollection: { rows: [] } } }
  login: { headers: { bs-session-id: granted }, body: { Response: { code: '0' } } }
  count: 201
  /access/list: '{ body: { UserCollection: { rows: [ { user_id: page(.query.offset | number; .query.limit | number) } ] } } }'
  /streams/events/read: |
    (iso[:19] + ".00Z") as $datetime | if .method == "GET" then { body: { DoorCollection: { rows: [] } } }
    else { body: { EventCollection: { rows: [ .body.Query | select(.conditions[0].values[0] <= $datetime)
      | { index: page(0; .limit), $datetime, event_type_id: { code: "4102" } } ] } } } end
caldav:
  check: { status: 207, body: '<multistatus xmlns="DAV:"><response><href>/</href></response></multistatus>' }
  visits: |
    def event: "BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:\(.)\nDTSTART:\(later(24) | gsub("[-:]"; ""))\nDTEND:\(later(25) | gsub("[-:]"; ""))\n"
      + "ORGANIZER:mailto:anna@example.com\nATTENDEE:mailto:vera@vogel.example\nEND:VEVENT\nEND:VCALENDAR\n";
    [ page(0; $count) | "<response><propstat><prop><calendar-data>\(event)</calendar-data></prop></propstat></response>" ]
    | { status: 207, body: "<multistatus>\(add)</multistatus>" }
dataverse:
  check: { body: { value: [] } }
  partners: 'tracked({ accountid: tostring, name: "Vogel Lifts" })'
deputy:
  check: { body: { Login: spalla, UserId: 1 } }
erpnext:
  check: { body: { message: spalla@example.com } }
  count: 501
  people: |
    .query as $query | ($query.filters | fromjson) as $filters | sql as $modified
    | { body: { data: [ page(0; $count) | { name: padded, employee_name: "Vera", company_email: mail, status: "Active", $modified } | where($filters) ]
        [:$query.limit_page_length | number] } }
gallagher:
  check: { body: { features: { events: {}, doors: {}, cardholders: {} } } }
  count: 51
  /access/list: &gallagher |
    (.query.pos | number) as $at | [ page($at; 50) ] as $ids | { href: link("pos"; $ids[-1] // $at | tostring) } as $next | iso as $time
    | { body: { features: { cardholders: { cardholders: { href: "/api/cardholders" } }, events: { events: { href: "/api/events" } } },
        results: [ { description: "Spalla-\($ids[])" } ], next: (if $at + 50 < $count then $next else null end),
        events: [ { id: $ids[], $time, location: { type: "moved" } } ], updates: $next } }
  /streams/events/read: *gallagher
geotab:
  check: { body: { value: [] } }
  vehicles: 'tracked({ DeviceId: tostring, DateTo: "2050-01-01T00:00:00Z" })'
google-calendar:
  check: { body: { items: [] } }
  visits: |
    (.query.pageToken | number) as $at
    | { body: { nextPageToken: more($at), items: [ page($at; 2) | { id: tostring, start: { dateTime: later(24) }, end: { dateTime: later(25) },
        organizer: { email: mail }, attendees: [ { email: "vera@vogel.example" } ] } ] } }
google-sheets:
  check: { body: { range: 'Sheet1!A1:Z1000' } }
  count: 2000
  rows: '{ body: { range: "Sheet1!A1:Z9000", values: [ [ "Plate", "Company" ], (page(0; $count) | [ "B-SP \(.)", "Vogel Lifts" ]), [], [ "B-SP 1", "Again" ] ] } }'
hikvision:
  check: { body: { UserInfoCount: { userNumber: 0 } } }
  /access/list: &hikvision |
    if .method == "GET" then { body: "<Time><localTime>\($now[:19])+00:00</localTime></Time>" }
    else .body[].searchResultPosition as $at | [ page($at; 2) | { employeeNo: tostring, employeeNoString: tostring, major: 5, minor: 1, time: iso } ]
      | { responseStatusStrg: (if more($at) then "MORE" else "OK" end), UserInfo: ., InfoList: . } | { body: { UserInfoSearch: ., AcsEvent: . } } end
  /streams/log/read: *hikvision
jira:
  check: { body: { accountId: '1' } }
  # The site is ten hours east of UTC.
  tickets: |
    (.query.nextPageToken | number) as $at | (.query.jql | capture("updated (?<sign>>=?) (?<ms>[0-9]+)[ )]")) as $since
    | { body: { nextPageToken: more($at), issues: [ page($at; 2) | select(holds(changed * 1000; $since.sign; $since.ms | number))
        | { key: "FM-\(.)", fields: { summary: "Lift", updated: (later(10)[0:19] + ".000+1000") } } ] } }
ldap:
  directory: true
  check: { body: { entries: [ { objectClass: [ top ] } ] } }
  people: 'directory("modifyTimestamp"; "%Y%m%d%H%M%SZ")'
kisi:
  check: { body: [] }
  count: 101
  /access/list: '{ body: [ { email: "spalla-\(page(.query.offset | number; .query.limit | number))@spalla.invalid" } ] }'
  /streams/events/read: |
    (.query.cursor | number) as $at | if .method == "POST" then { body: { id: 3, status: "in_progress" } }
    else { body: { id: 3, status: "finished", cursor: (if $at + 50 < $count then "\($at + 50)" else null end),
      events: [ { created_at: iso, uuid: page($at; 50), action: "unlock" } ] } } end
matrix:
  check: { body: { user_id: '@spalla:example.com' } }
microsoft-calendar:
  check: { body: { id: AAMk } }
  visits: |
    tracked({ id: tostring, start: { dateTime: later(24) }, end: { dateTime: later(25) },
      organizer: { emailAddress: { address: mail } }, attendees: [ { emailAddress: { address: "vera@vogel.example" } } ] })
odata:
  check: { body: { value: [] } }
  partners: 'tracked({ BusinessPartner: tostring, BusinessPartnerFullName: "Vogel Lifts" })'
odoo:
  check: { body: { lang: en_US, tz: UTC, uid: 2 } }
  count: 501
  people: |
    .body as $body | sql as $write_date
    | { body: [ page(0; $count) | { id: ., name: "Vera", work_email: mail, active: true, $write_date } | where($body.domain) ][:$body.limit] }
roundup:
  check: { body: { data: { collection: [] } } }
  tickets: |
    (.query["@page_index"] | number * 2 - 2) as $at | (.query.activity | ltrimstr("from ")) as $from
    | { body: { data: { collection: [ page($at; 2) | { id: tostring, activity: sql } | select(.activity >= $from) ], "@links": { next: [ more($at) | values ] } } } }
s4hana:
  check: { body: { d: { results: [] } } }
  partners: |
    (.query["$skip"] | number) as $at | (iso[0:10] + "T00:00:00Z" | fromdateiso8601) as $day
    | (.query["$filter"] | . == null or (capture("CreationDate (?<sign>..) datetime'(?<day>.{10})") | holds(iso[0:10]; .sign; .day))) as $fits
    | { body: { d: { __next: link("$skiptoken"; more($at)),
        results: [ page($at; 2) | select($fits) | { BusinessPartner: tostring, CreationDate: "/Date(\($day * 1000))/", LastChangeDate: null } ] } } }
samsara:
  check: { body: { data: [] } }
  vehicles: |
    (.query.after | number) as $at | { body: { data: [ page($at; 2) | { id: tostring } ], pagination: { endCursor: (more($at) // ""), hasNextPage: (more($at) != null) } } }
scim:
  check: { body: { totalResults: 0 } }
  people: |
    (.query.startIndex | number - 1) as $at | (.query.filter | . == null or (split(" ") | holds(iso; .[1]; .[2] | fromjson))) as $fits
    | [ page($at; 2) | select($fits) | { id: tostring, userName: mail, displayName: "Vera", meta: { lastModified: iso } } ]
    | { body: { totalResults: $count, startIndex: ($at + 1), itemsPerPage: length, Resources: . } }
servicenow:
  check: { body: { result: [] } }
  # Access rules hide all but each 700th incident, so that pages are short or empty.
  tickets: |
    .query | (.sysparm_query | (capture("sys_id>(?<id>[0-9]+)").id // 0) | number) as $after | ($after + (.sysparm_offset | number)) as $at
    | ($at + (.sysparm_limit | number)) as $last | (.sysparm_query | capture("sys_updated_on(?<sign>>=?)(?<time>.{19})") | holds(sql; .sign; .time)) as $fits
    | { headers: { "x-total-count": ($count * 700 - $after) },
        body: { result: [ page(0; $count) * 700 | select($fits and . > $at and . <= $last) | { sys_id: padded, active: "true", sys_updated_on: sql } ] } }
slack:
  check: { body: { ok: true } }
slack-direct:
  check: { body: { ok: true } }
snipeit:
  check: { body: { id: 1 } }
  assets: '{ body: { total: $count, rows: [ page(.query.offset | number; 2) | { id: ., asset_tag: padded } ] } }'
successfactors:
  parameters: { company: ACME }
  check: { body: { d: { results: [] } } }
  people: |
    (.query["$skiptoken"] | number) as $at
    | ([ .query["$filter"] | values | capture("DateTime (?<sign>..) datetimeoffset'(?<time>[^']+)") | holds(iso; .sign; .time) ] | all) as $fits
    | { body: { d: { __next: link("$skiptoken"; more($at)), results: [ page($at; 2) | select($fits)
        | { userId: tostring, email: mail, defaultFullName: "Vera", status: "t", lastModifiedDateTime: "/Date(\(changed * 1000)+0000)/" } ] } } }
teams:
  check: { status: 400, body: { error: { code: TriggerRequestMethodNotValid } } }
teams-direct:
  check: { body: { members: [] } }
traccar:
  check: { body: [] }
tryton:
  check: { body: [] }
  count: 501
  people: |
    .query as $query | ($query.d | @base64d | fromjson) as $domain
    | { body: [ page(0; $count) | { id: ., active: true, party: { name: "Vera", email: mail }, company: { rec_name: "Example" } } | where($domain) ][:$query.s | number] }
twilio:
  check: { body: { messages: [] } }
uhppote:
  own protocol: true
  check: { body: { data: '20260101000000' } }
  count: 51
  /access/list: &uhppote |
    def digits: .[:19] | gsub("[-T:]"; "");
    ([ ($count / 16 | floor), $count % 16 | "0123456789abcdef"[.:. + 1] ] | add + "000000") as $last
    | { body: { data: (if .path == "/32" then $now | digits elif .method == "GET" then $last else "\(.body)0101010101000000\(iso | digits)01" end) } }
  /streams/events/read: *uhppote
ukg:
  check: { body: { employeeId: 1 } }
unifi-access:
  check: { body: { code: SUCCESS, data: [] } }
  count: 26
  /access/list: &unifi |
    (.query | map_values(number) | [ page((.page_num - 1) * .page_size; .page_size) | tostring ]) as $ids
    | { body: { code: "SUCCESS", data: (if .method == "GET" then [ { last_name: "Spalla-\($ids[])" } ] else { hits: [ { _source:
        { event: { published: (changed * 1000), result: "ACCESS" }, actor: { id: $ids[] }, target: [ { type: "door", id: "1" } ] } } ] } end) } }
  /streams/events/read: *unifi
whatsapp:
  check: { body: { display_phone_number: '+1 555 0100' } }
workday:
  check: { body: { total: 1, data: [ { id: a1, person: { email: vera@example.com } } ] } }
  people: '{ body: { total: $count, data: [ page(.query.offset | number; 2) | { id: padded, descriptor: "Vera", person: { email: mail } } ] } }'
zammad:
  check: { body: { id: 1 } }
  # Tickets that the order does not distinguish change places from page to page.
  tickets: |
    .body as $body | [ page(0; $count) | { id: ., state: "open", updated_at: iso } | select(.updated_at > $body.condition["ticket.updated_at"].value) ]
    | if $body.page % 2 == 0 then reverse else . end | { body: sort_by(.[$body.sort_by])[$body.page * 2 - 2:$body.page * 2] }
zendesk:
  check: { body: { count: { value: 0 } } }
  tickets: |
    (.query.cursor | number) as $at | [ page($at; 2) ]
    | { body: { tickets: map({ id: ., status: "open" }), after_cursor: (.[-1] | if . then tostring else null end), end_of_stream: (more($at) == null) } }
zkteco:
  own protocol: true
  check: { body: { results: [ { code: 0, rows: [ { lockcount: '4' } ] } ] } }
  /access/list: '{ body: { results: [ { code: $count, rows: [ { pin: page(0; $count) } ] } ] } }'
  /streams/events/read: '[ page(.query.committed | number; 2) ] | { body: { upload: .[-1], rows: map({ index: ., time: sql, event: "0" }) } }'
