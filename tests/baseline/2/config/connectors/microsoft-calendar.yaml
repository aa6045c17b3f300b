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
version: 1
title: Microsoft 365 calendar
parameters:
  mailbox: { title: 'Mailbox with the visits, e.g. reception@example.com or that of a meeting room' }
  domain: { title: 'Domain of your own people, e.g. example.com. Everyone else is a visitor' }
  url: { title: Address of the API, default: 'https://graph.microsoft.com/v1.0' }
authentication: { oauth2: { use: client } }
base: '{url}'
headers: { prefer: 'outlook.timezone="UTC"' }
check: { path: '/users/{mailbox}/calendar' }
feeds:
  visits:
    title: Expected visitors
    every: PT5M
    # Each run reads from 30 days ago to 14 days ahead. What leaves this window is reported as deleted, long after the visit.
    request:
      path: '/users/{mailbox}/calendarView'
      query: |
        ($now[0:10] + "T00:00:00Z" | fromdateiso8601) as $today |
        { startDateTime: ($today - 2592000 | todateiso8601), endDateTime: ($today + 1296000 | todateiso8601), "$top": 25,
          "$select": "subject,start,end,location,organizer,attendees,isCancelled" }
    # One record for each visitor of an event.
    records: |
      ("@" + ($parameters.domain | ascii_downcase)) as $own | .value[] | del(.attendees) as $event | .attendees[] | select(.type != "resource") | .emailAddress
      | select(.address and (.address | ascii_downcase | endswith($own) | not)) | { event: $event, guest: . }
    next_page: odata
    map: |
      { id: (.event.id[-180:] + "/" + (.guest.address | ascii_downcase | .[0:70])), name: .guest.name, email: (.guest.address | ascii_downcase), title: .event.subject,
        from: (.event.start.dateTime[0:19] + "Z"), until: (.event.end.dateTime[0:19] + "Z"), place: .event.location.displayName, host: .event.organizer.emailAddress.address }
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
