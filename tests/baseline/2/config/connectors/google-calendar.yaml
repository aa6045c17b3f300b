# Calendar: Google Calendar API 3 (https://developers.google.com/workspace/calendar/api/v3/reference/events/list). Guests of other companies are
# expected visitors.
# Ran against: recorded examples only.
# Share the calendar with a service account. Secret: its id and private key.
#   hosts: [ oauth2.googleapis.com, www.googleapis.com ]
#   authority: https://oauth2.googleapis.com
#   endpoints: { token: /token }
#   grant: urn:ietf:params:oauth:grant-type:jwt-bearer
#   client: { id: spalla@PROJECT.iam.gserviceaccount.com, secret: "-----BEGIN PRIVATE KEY-----\n…" }
#   scopes: [ https://www.googleapis.com/auth/calendar.readonly ]
kind: connector
name: google-calendar
version: 1
title: Google Calendar
parameters:
  calendar: { title: 'Id of the calendar with the visits, e.g. reception@example.com' }
  domain: { title: 'Domain of your own people, e.g. example.com. Everyone else is a visitor' }
  url: { title: Address of the API, default: 'https://www.googleapis.com/calendar/v3' }
authentication: { oauth2: { use: client } }
base: '{url}'
check: { path: '/calendars/{calendar}' }
feeds:
  visits:
    title: Expected visitors
    every: PT5M
    # Each run reads from 30 days ago to 14 days ahead. What leaves this window is reported as deleted, long after the visit.
    request:
      path: '/calendars/{calendar}/events'
      query: |
        ($now[0:10] + "T00:00:00Z" | fromdateiso8601) as $today |
        { timeMin: ($today - 2592000 | todateiso8601), timeMax: ($today + 1296000 | todateiso8601), timeZone: "UTC", singleEvents: true, maxResults: 100, pageToken: $page }
    # One record for each visitor of an event.
    records: |
      ("@" + ($parameters.domain | ascii_downcase)) as $own | .items[] | del(.attendees) as $event | .attendees[]?
      | select(.resource != true and .email and (.email | ascii_downcase | endswith($own) | not)) | { event: $event, guest: . }
    next_page: .nextPageToken
    map: |
      { id: (.event.id[-180:] + "/" + (.guest.email | ascii_downcase | .[0:70])), name: (.guest.displayName // .guest.email), email: (.guest.email | ascii_downcase),
        title: .event.summary, from: (.event.start.dateTime // (.event.start.date + "T00:00:00Z")), until: (.event.end.dateTime // (.event.end.date + "T00:00:00Z")), place: .event.location,
        host: .event.organizer.email }
    deleted: .event.status == "cancelled"
    emit: visit.changed
    emit_existing: true
    examples:
      - response:
          kind: calendar#events
          items:
            - id: 7hq0u0k3
              status: confirmed
              summary: Maintenance of the lift
              location: Orion
              start: { dateTime: '2026-12-18T09:00:00Z' }
              end: { dateTime: '2026-12-18T10:00:00Z' }
              organizer: { email: anna@example.com }
              attendees:
                - { email: Vera@vogel.example, displayName: Vera Vogel, responseStatus: accepted }
                - { email: c_orion@resource.calendar.google.com, resource: true, responseStatus: accepted }
            - { id: 9aa, status: confirmed, summary: Without guests, start: { date: '2026-12-18' }, end: { date: '2026-12-19' } }
          nextSyncToken: CPDAlvWDx70CEPDAlvWDx
        records:
          - id: 7hq0u0k3/vera@vogel.example
            name: Vera Vogel
            email: vera@vogel.example
            title: Maintenance of the lift
            from: '2026-12-18T09:00:00Z'
            until: '2026-12-18T10:00:00Z'
            place: Orion
            host: anna@example.com
