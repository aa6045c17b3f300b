# Calendar: Microsoft 365, Graph API (https://learn.microsoft.com/graph/api/user-list-calendarview). Guests of other companies are expected visitors.
# Ran against: recorded examples only.
# Secret: client credentials of an app registration with the application permission `Calendars.Read`:
#   hosts: [ login.microsoftonline.com, graph.microsoft.com ]
#   authority: https://login.microsoftonline.com/TENANT/oauth2/v2.0
#   endpoints: { token: /token }
#   client: { id: …, secret: … }
#   scopes: [ https://graph.microsoft.com/.default ]
kind: connector
name: microsoft-calendar
version: 2
title: Microsoft 365 calendar
parameters:
  mailbox: { title: 'Mailbox with the visits, e.g. reception@example.com or that of a meeting room' }
  domain: { title: 'Domains of your own people, e.g. example.com, example.org. Everyone else is a visitor', example: example.com }
  time_zone: { title: 'Time zone of whole days, e.g. Europe/Berlin. Not needed if all buildings have the same one', optional: true }
  url: { title: Address of the API, default: 'https://graph.microsoft.com/v1.0' }
authentication: { oauth2: { use: client } }
base: '{url}'
headers: { prefer: 'outlook.timezone="UTC"' }
check: { path: '/users/{mailbox}/calendar' }
check_passed: (.id? // null) != null
feeds:
  visits:
    title: Expected visitors
    every: PT5M
    # Each run reads from 7 days ago to 90 days ahead, so that a postponed visit is not a cancelled one. The dates of a series count 14 days
    # ahead. What leaves this window is reported as deleted.
    request:
      path: '/users/{mailbox}/calendarView'
      query: |
        ($now[0:10] + "T00:00:00Z" | fromdateiso8601) as $today |
        { startDateTime: ($today - 604800 | todateiso8601), endDateTime: ($today + 7862400 | todateiso8601), "$top": 100,
          "$select": "subject,start,end,location,organizer,attendees,isCancelled,isAllDay,isDraft,responseStatus,type" }
    # One record for each guest who has not declined. A request from outside counts only if the mailbox has accepted it, and has no host.
    records: |
      ($parameters.domain | ascii_downcase | [ scan("[^ ,;@]+") ]) as $domains
      | def own: (strings // "" | ascii_downcase) as $address | any($domains[]; . as $domain | $address | endswith("@" + $domain) or endswith("." + $domain));
      ($now | fromdate + 1296000 | todateiso8601[0:10]) as $horizon
      | .value[] | objects | select(.isDraft != true and .responseStatus.response != "declined" and (.type != "occurrence" or .start.dateTime < $horizon))
      | (.organizer.emailAddress.address | if own then ascii_downcase else null end) as $host
      | select($host or .responseStatus.response == "accepted") | del(.attendees) as $event
      | [ (.organizer, .attendees[]?) | objects | select(.type != "resource" and .status.response != "declined") | .emailAddress
          | select(.address | strings | contains("@") and (own | not)) | { name, email: (.address | ascii_downcase) } ]
      | if length > 200 then { event: $event, guest: .[0], problem: "it has more than 200 guests; import them as a list" } else { event: $event, guest: .[], host: $host } end
    next_page: odata
    key: .event.id[-180:] + "/" + .guest.email[0:70]
    # Graph writes a whole day as midnight UTC, wherever it takes place.
    map: |
      if .problem then error(.problem) else . end
      | .event.isAllDay as $is_day
      | def time: if .dateTime == null then error("it has no time") elif $is_day then .dateTime[0:10]
          elif (.timeZone // "UTC") == "UTC" then .dateTime[0:19] + "Z" else error("its time is not in UTC") end;
      { id: (.event.id[-180:] + "/" + .guest.email[0:70]), name: ((.guest.name | select(. != "")) // .guest.email)[0:200], email: .guest.email,
        title: .event.subject[0:200], from: (.event.start | time), until: (.event.end | time), place: .event.location.displayName[0:200], host }
    deleted: .event.isCancelled
    emit: visit.changed
    emit_existing: true
    examples:
      - response:
          value:
            - id: AAMkAGI1AAAt9AHjAAA=
              subject: Maintenance of the lift
              isCancelled: false
              start: { dateTime: '2026-12-18T09:00:00.0000000', timeZone: UTC }
              end: { dateTime: '2026-12-18T10:00:00.0000000', timeZone: UTC }
              location: { displayName: Orion }
              organizer: { emailAddress: { name: Anna Host, address: anna@example.com } }
              attendees:
                - { type: required, emailAddress: { name: Vera Vogel, address: Vera@vogel.example } }
                - { type: resource, emailAddress: { name: Orion, address: orion@rooms.example } }
        records:
          - id: AAMkAGI1AAAt9AHjAAA=/vera@vogel.example
            name: Vera Vogel
            email: vera@vogel.example
            title: Maintenance of the lift
            from: '2026-12-18T09:00:00Z'
            until: '2026-12-18T10:00:00Z'
            place: Orion
            host: anna@example.com
