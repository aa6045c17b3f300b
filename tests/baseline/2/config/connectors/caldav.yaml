# Calendar: CalDAV (RFC 4791), as Nextcloud, Radicale, Zimbra and others offer it. Guests of other companies are expected visitors.
# Ran against: Radicale 3.9.0.
# Secret: the user name and password of an account that can read the calendar.
kind: connector
name: caldav
version: 1
title: CalDAV calendar
parameters:
  url: { title: 'Address of the calendar, e.g. https://cloud.example.com/remote.php/dav/calendars/reception/visits/' }
  domain: { title: 'Domain of your own people, e.g. example.com. Everyone else is a visitor' }
authentication: { basic: { use: login } }
base: '{url}'
check: { method: PROPFIND, headers: { depth: '0' } }
feeds:
  visits:
    title: Expected visitors
    every: PT5M
    # Each run reads from 7 days ago to 14 days ahead. What leaves this window is reported as deleted, after the visit. The server replaces a
    # recurring event with its dates in this time (`expand`).
    request:
      method: REPORT
      headers: { depth: '1', content-type: application/xml; charset=utf-8 }
      encoding: text
      decode: icalendar
      body: |
        ($now[0:10] + "T00:00:00Z" | fromdateiso8601) as $today
        | ([ $today - 604800, $today + 1296000 ] | map(todateiso8601 | gsub("[-:]"; "")) | "start=\"" + .[0] + "\" end=\"" + .[1] + "\"") as $window
        | "<c:calendar-query xmlns:d=\"DAV:\" xmlns:c=\"urn:ietf:params:xml:ns:caldav\"><d:prop><c:calendar-data><c:expand " + $window
          + "/></c:calendar-data></d:prop><c:filter><c:comp-filter name=\"VCALENDAR\"><c:comp-filter name=\"VEVENT\"><c:time-range " + $window
          + "/></c:comp-filter></c:comp-filter></c:filter></c:calendar-query>"
    # One record for each visitor of an event.
    records: |
      ("@" + ($parameters.domain | ascii_downcase)) as $own
      | (.multistatus.response // [])[] | (.propstat // [])[] | .prop[] | objects | (.["calendar-data"] // [])[] | (.["#text"]? // .) | objects | .events[]
      | del(.attendees) as $event | .attendees[]
      | select((.kind // "individual") == "individual" and .email and (.email | endswith($own) | not)) | { event: $event, guest: . }
    map: |
      { id: (.event.uid[-120:] + "/" + .event.start + "/" + .guest.email[0:70]), name: (.guest.name // .guest.email), email: .guest.email, title: .event.summary,
        from: .event.start, until: .event.end, place: .event.location, host: .event.organizer.email }
    deleted: .event.status == "cancelled"
    emit: visit.changed
    emit_existing: true
    examples:
      - response: |
          <?xml version="1.0"?>
          <D:multistatus xmlns:D="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"><D:response><D:href>/reception/visits/1.ics</D:href><D:propstat><D:prop><C:calendar-data>BEGIN:VCALENDAR
          VERSION:2.0
          BEGIN:VEVENT
          UID:visit-1
          DTSTART:20261218T090000Z
          DTEND:20261218T100000Z
          SUMMARY:Maintenance of the lift
          LOCATION:Orion
          ORGANIZER;CN=Anna Host:mailto:anna@example.com
          ATTENDEE;CN=Vera Vogel;PARTSTAT=ACCEPTED:mailto:Vera@vogel.example
          ATTENDEE;CUTYPE=ROOM;CN=Orion:mailto:orion@rooms.example
          END:VEVENT
          END:VCALENDAR
          </C:calendar-data></D:prop><D:status>HTTP/1.1 200 OK</D:status></D:propstat></D:response></D:multistatus>
        records:
          - id: visit-1/2026-12-18T09:00:00Z/vera@vogel.example
            name: Vera Vogel
            email: vera@vogel.example
            title: Maintenance of the lift
            from: '2026-12-18T09:00:00Z'
            until: '2026-12-18T10:00:00Z'
            place: Orion
            host: anna@example.com
      - response: '<?xml version="1.0"?><multistatus xmlns="DAV:"/>'
        records: []
