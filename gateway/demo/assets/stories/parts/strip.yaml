# Reads the audit records of the story: those of its `case`, or else all of its building since it began. The strip has each command that
# a device has confirmed, and each answer of another system.
do:
  - set: { filter: '${ if .case then "case=" + .case else "from=" + (.began | todate) end }' }
  - { request: { at: '${ .site }', path: '${ "/audit?group=site:\(.site)&names=true&limit=300&\(.filter)" }' }, save: records }
  - set:
      strip: >-
        ${ { open: "opened", release: "released", resume: "locked again", recallToGround: "sent to the ground floor" } as $commands
           | { "erp.readOrder": { who: "ERP system", what: "has the order" }, "erp.postReceipt": { who: "ERP system", what: "booked the goods" },
               "tickets.create": { who: "Service desk", what: "opened a ticket" } } as $calls
           | [ .records.data[] | (.names[.subject] // .subject) as $name
               | if .action == "effect.done" and .data.command then { who: $name, what: ($commands[.data.command] // .data.command) }
                 elif .action == "effect.done" then $calls[.subject] // empty
                 elif .action == "access.granted" or .action == "access.admitted" then { who: $name, what: "opened" }
                 else empty end ] }
