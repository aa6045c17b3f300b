# Adds the records that name an event of the story, or its visitor, to the story's `records`. The strip has each door that has moved, and
# each other system that has reported or answered.
do:
  - set: { terms: '${ [ .sent + [ .visit.data.journey.visitor_id // .run ] ] | tojson | @uri }' }
  - request: { at: '${ .site }', path: '${ "/audit?group=site:\(.site)&names=true&limit=300&from=\(.began | todate)&terms=\(.terms)" }' }
    save: named
  - set:
      records: ${ .records.data + .named.data | unique_by(.seq) }
      named: null
  - set:
      strip: >-
        ${ { open: "opened", release: "released", resume: "locked again" } as $commands
           | { "spalla.device.plate-seen": [ "Camera", "read the plate" ],
               "spalla.device.document-read": [ "ID scanner", "read the passport" ],
               "spalla.device.weight-stable": [ "Weighbridge", "weighed the lorry" ],
               "spalla.device.fire-confirmed": [ "Fire alarm panel", "confirmed a fire" ] } as $events
           | { "erp.readOrder": [ "ERP system", "has the order" ],
               "erp.postReceipt": [ "ERP system", "booked the goods" ],
               "tickets.create": [ "Service desk", "opened a ticket" ],
               "visitor-register": [ "Excel", "has a new row" ] } as $calls
           | [ .records[] | (.names[.subject] // .subject) as $name
               | if .action == "event.received" then $events[.data.type] // empty
                 elif .action == "access.granted" then [ $name, "opened", "Doors" ]
                 elif .action == "access.admitted" then [ $name + " (Hikvision)", "opened", "Hikvision" ]
                 elif .action == "access-system.withdrawn" then [ "Hikvision", "deleted the pass" ]
                 elif .action == "visit.message-sent" then [ "Message", "sent the \(.data.about | split(" ")[0])" ]
                 elif .action == "muster.message-sent" then [ "Message", "sent to \(.data.reached) people" ]
                 elif .action != "effect.done" then empty
                 elif .data.command == "recallToGround" then [ $name, "sent to the ground floor" ]
                 elif .data.command then [ $name, ($commands[.data.command] // .data.command), "Doors" ]
                 elif .subject | startswith("+") then [ "Message", "sent to the driver" ]
                 else $calls[.subject] // empty end
               | { who: .[0], what: .[1], system: (.[2] // .[0]) } ] }
