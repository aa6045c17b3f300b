# Calendar: CalDAV (RFC 4791), as Nextcloud, Radicale, Zimbra and others offer it. Guests of other companies are expected visitors.
# Ran against: Radicale 3.9.0.
# Secret: the user name and password of an account that can read the calendar.
kind: connector
name: caldav
version: 2
title: CalDAV calendar
parameters:
  url: { title: 'Address of the calendar, e.g. https://cloud.example.com/remote.php/dav/calendars/reception/visits/' }
  domain: { title: 'Domains of your own people, e.g. example.com, example.org. Everyone else is a visitor', example: example.com }
  time_zone: { title: 'Time zone of whole days, e.g. Europe/Berlin. Not needed if all buildings have the same one', optional: true }
authentication: { basic: { use: login } }
base: '{url}'
check: { method: PROPFIND, headers: { depth: '0' }, decode: xml }
check_passed: (.multistatus? // null) != null
feeds:
  visits:
    title: Expected visitors
    every: PT5M
    # Each run reads from 7 days ago to 90 days ahead, so that a postponed visit is not a cancelled one. The dates of a series count 14 days
    # ahead. What leaves this window is reported as deleted.
    # The gateway works out the dates of a series: servers ignore `expand`, or do not know the time zone of the building.
    request:
      method: REPORT
      headers: { depth: '1', content-type: application/xml; charset=utf-8 }
      encoding: text
      decode: icalendar
      body: |
        ($now[0:10] + "T00:00:00Z" | fromdateiso8601) as $today
        | ([ $today - 604800, $today + 7862400 ] | map(todateiso8601 | gsub("[-:]"; "")) | "start=\"" + .[0] + "\" end=\"" + .[1] + "\"") as $window
        | "<c:calendar-query xmlns:d=\"DAV:\" xmlns:c=\"urn:ietf:params:xml:ns:caldav\"><d:prop><c:calendar-data/></d:prop>"
          + "<c:filter><c:comp-filter name=\"VCALENDAR\"><c:comp-filter name=\"VEVENT\"><c:time-range " + $window
          + "/></c:comp-filter></c:comp-filter></c:filter></c:calendar-query>"
    # One record for each guest who has not declined. An invitation from outside counts only if one of your people has accepted it, and has no host.
    records: |
      ($parameters.domain | ascii_downcase | [ scan("[^ ,;@]+") ]) as $domains
      | def own: (strings // "" | ascii_downcase) as $address | any($domains[]; . as $domain | $address | endswith("@" + $domain) or endswith("." + $domain));
      .multistatus | if . then objects else error("the response is not a list of events") end
      | .response[]? | objects | .propstat[]? | .prop[]? | objects | .["calendar-data"][]? | (.["#text"]? // .) | objects | (.events[], .unreadable[])
      | (.organizer.email | if own then . else null end) as $host
      | select($host or .organizer.email == null or any(.attendees[]; .answer == "accepted" and (.email | own))) | del(.attendees, .description) as $event
      | [ (.organizer, .attendees[]) | objects | select((.kind | . == null or . == "individual" or . == "unknown") and .answer != "declined" and .answer != "delegated")
          | select(.email | strings | contains("@") and (own | not)) ]
      | if length > 200 then { event: $event, guest: .[0], problem: "it has more than 200 guests; import them as a list" } else { event: $event, guest: .[], host: $host } end
    key: .event.uid[-160:] + "/" + (.event.occurrence | if . then . + "/" else "" end) + .guest.email[0:70]
    map: |
      if .problem or .event.problem then error(.problem // .event.problem) elif .event.uid == null then error("it has no UID") else . end
      | { id: (.event.uid[-160:] + "/" + (.event.occurrence | if . then . + "/" else "" end) + .guest.email[0:70]),
          name: ((.guest.name | select(. != "")) // .guest.email)[0:200], email: .guest.email,
          title: .event.summary[0:200], from: .event.start, until: .event.end, place: .event.location[0:200], host }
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
          - id: visit-1/vera@vogel.example
            name: Vera Vogel
            email: vera@vogel.example
            title: Maintenance of the lift
            from: '2026-12-18T09:00:00Z'
            until: '2026-12-18T10:00:00Z'
            place: Orion
            host: anna@example.com
      - response: '<?xml version="1.0"?><multistatus xmlns="DAV:"/>'
        records: []
