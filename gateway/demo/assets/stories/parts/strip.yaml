# Reads the audit records of the story: those of its `case`, or else all of its building since it began. The strip has each command that
# a device has confirmed, and each answer of another system.
do:
  - set: { filter: '${ if .case then "case=" + .case else "from=" + (.began | todate) end }' }
  - { request: { at: '${ .site }', path: '${ "/audit?group=site:\(.site)&names=true&limit=300&\(.filter)" }' }, save: records }
  - set:
      strip: >-
        ${ [ .records.data[] | select(.action == "effect.done" and .data.command) | { who: (.names[.subject] // .subject), what: .data.command } ] }
