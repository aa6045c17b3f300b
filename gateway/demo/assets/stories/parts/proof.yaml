do:
  - play: reconnect
  - play: strip
  - request: { at: '${ .site }', path: '${ "/audit?group=site:\(.site)&action=event&limit=1000&from=\(.began | todate)" }' }
    save: events
  - { request: { at: '${ .site }', path: /audit/verify }, save: verified }
  - set:
      steps: ${ .records.data | length }
      systems: ${ [ .strip[].who ] | unique | length }
      lost: ${ .sent - [ .events.data[].data.id ] | length }
      is_verified: ${ .verified.data.result == "verified" }
  - set:
      proof:
        holds: ${ .lost == 0 and .is_verified }
        figures: >-
          ${ "\(.steps) steps, \(.systems) systems, \(.offline_s) s without a network, \(if .lost == 0 then "nothing" else .lost end) lost." }
        records: >-
          ${ if .is_verified then "The audit trail is verified." else "The audit trail is broken: \(.verified.data.reason)" end }
        link: ${ "/seat/otto@\(.site)?/audit?site=\(.site)" }
