# Calendar: Google Calendar API 3 (https://developers.google.com/workspace/calendar/api/v3/reference/events/list). Guests of other companies are
# expected visitors.
# Ran against: recorded examples only.
# Share the calendar with a service account, with all event details. Private events hide their guests from it. Secret: its id and private key.
#   hosts: [ oauth2.googleapis.com, www.googleapis.com ]
#   authority: https://oauth2.googleapis.com
#   endpoints: { token: /token }
#   grant: urn:ietf:params:oauth:grant-type:jwt-bearer
#   client: { id: spalla@PROJECT.iam.gserviceaccount.com, secret: "-----BEGIN PRIVATE KEY-----\n…" }
#   scopes: [ https://www.googleapis.com/auth/calendar.readonly ]
kind: connector
name: google-calendar
version: 2
title: Google Calendar
parameters:
  calendar: { title: 'Id of the calendar with the visits, e.g. reception@example.com' }
  domain: { title: 'Domains of your own people, e.g. example.com, example.org. Everyone else is a visitor', example: example.com }
  time_zone: { title: 'Time zone of whole days, e.g. Europe/Berlin. Not needed if all buildings have the same one', optional: true }
  url: { title: Address of the API, default: 'https://www.googleapis.com/calendar/v3' }
authentication: { oauth2: { use: client } }
base: '{url}'
check: { path: '/calendars/{calendar}/events', query: '{ maxResults: 1 }' }
check_passed: (.items? // null) != null
errors:
  - when: .accessRole? == "freeBusyReader" or .accessRole? == "none"
    type: no-details
    message: The calendar shows only free and busy times. Share it with all event details.
feeds:
  visits:
    title: Expected visitors
    every: PT5M
    # Each run reads from 7 days ago to 90 days ahead, so that a postponed visit is not a cancelled one. The dates of a series count 14 days
    # ahead. What leaves this window is reported as deleted.
    request:
      path: '/calendars/{calendar}/events'
      query: |
        ($now[0:10] + "T00:00:00Z" | fromdateiso8601) as $today |
        { timeMin: ($today - 604800 | todateiso8601), timeMax: ($today + 7862400 | todateiso8601), timeZone: $zone, singleEvents: true, maxResults: 100, pageToken: $page }
    # One record for each guest who has not declined. A request from outside counts only if the calendar has accepted it, and has no host.
    # A shared calendar is the organizer of its events itself. The id of a date in a series has its day only, and stays if the hour changes.
    records: |
      ($parameters.domain | ascii_downcase | [ scan("[^ ,;@]+") ]) as $domains
      | def own: (strings // "" | ascii_downcase) as $address | any($domains[]; . as $domain | $address | endswith("@" + $domain) or endswith("." + $domain));
      def is_calendar: strings // "" | endswith(".calendar.google.com");
      ($now | fromdate + 1296000 | todateiso8601[0:10]) as $horizon
      | .items[] | objects | (.originalStartTime | (.dateTime // .date)[0:10]) as $day | select($day < $horizon or (.start | .dateTime // .date) < $horizon)
      | [ .attendees[]? | select(.self).responseStatus ][0] as $answer
      | (if .organizer.email | is_calendar then .creator else .organizer end | .email | if own then ascii_downcase else null end) as $host
      | select($answer != "declined" and ($host or $answer == "accepted"))
      | (del(.attendees) + if .recurringEventId and $day then { id: (.recurringEventId + "/" + $day) } else {} end) as $event
      | [ (.organizer, .attendees[]?) | objects | select(.resource != true and .self != true and .responseStatus != "declined")
          | select(.email | strings | own or endswith("calendar.google.com") | not) | { name: .displayName, email: (.email | ascii_downcase) } ]
      | if length > 200 then { event: $event, guest: .[0], problem: "it has more than 200 guests; import them as a list" } else { event: $event, guest: .[], host: $host } end
    next_page: .nextPageToken
    key: .event.id[-180:] + "/" + .guest.email[0:70]
    map: |
      def time: .dateTime // .date | if . then . else error("it has no time") end;
      if .problem then error(.problem) else . end
      | { id: (.event.id[-180:] + "/" + .guest.email[0:70]), name: ((.guest.name | select(. != "")) // .guest.email)[0:200], email: .guest.email,
          title: .event.summary[0:200], from: (.event.start | time), until: (.event.end | time), place: .event.location[0:200], host }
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
      - { response: { accessRole: freeBusyReader, items: [ { id: 9ab, status: confirmed } ] }, error: no-details }
