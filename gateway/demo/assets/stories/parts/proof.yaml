# Needs the story's `steps`, `records` and `strip`, read after the network is back. An event that was `sent` is lost if it has no record.
do:
  - { request: { at: '${ .site }', path: /audit/verify }, save: verified }
  - set:
      systems: ${ [ .strip[].system ] | unique | length }
      lost: ${ .sent - [ .records[] | select(.action == "event.received") | .data.id ] | length }
      is_verified: ${ .verified.data.result == "verified" }
  - set:
      proof:
        holds: ${ .lost == 0 and .is_verified }
        figures: >-
          ${ "\(.steps) steps, \(.systems) systems, \(.offline_s) s without a network, "
             + if .lost == 0 then "nothing lost." else "\(.lost) events lost." end }
        records: >-
          ${ if .is_verified then "The audit trail is verified." else "The audit trail is broken: \(.verified.data.reason)" end }
        link: ${ "/seat/otto@\(.site)?/audit?" + if .case then "case=" + .case else "site=" + .site end }
