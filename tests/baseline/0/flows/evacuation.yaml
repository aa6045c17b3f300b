# A confirmed fire anywhere empties every building: each is made safe by a flow of its own, people are counted,
# who is missing is searched for, and the doors go back to their schedule when two fire chiefs say so.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: evacuation
  version: '1.0.0'
  title: Fire evacuation of all buildings
  metadata:
    spalla/priority: life-safety
    spalla/singleton: ${ "all-buildings" }
schedule:
  on:
    any:
      - with:
          type: spalla.device.fire-confirmed
do:
  - capture:
      set: '${ { alarm: $workflow.input[0].data, source: $workflow.input[0].source, buildings: ["hq", "plant", "depot"] } }'
      export:
        as: .
  - makeSafe:
      fork:
        branches:
          - buildings:
              for: { each: building, in: $context.buildings }
              do:
                # `for` goes one by one: not awaited, or a slow building delays the next.
                - startBuilding:
                    run:
                      await: false
                      workflow:
                        namespace: spalla
                        name: evacuate-building
                        version: latest
                        input:
                          building: ${ $building }
                          incident: ${ $workflow.id }
          - tellPeople:
              try:
                - broadcast:
                    call: notify.broadcast:1.0.0@default
                    with:
                      audience: all
                      template: evacuate-now
                      data: '${ { source: $context.source } }'
              catch:
                do:
                  - notTold:
                      call: audit.note:1.0.0@default
                      with: { subject: '${ $workflow.id }', text: the broadcast failed }
          - announce:
              emit:
                event:
                  with:
                    type: spalla.site.evacuating
                    data: '${ { incident: $workflow.id, buildings: $context.buildings, alarm: $context.alarm } }'
  - headCount:
      fork:
        branches:
          - hq: { call: 'presence.snapshot:1.0.0@default', with: { site: hq } }
          - plant: { call: 'presence.snapshot:1.0.0@default', with: { site: plant } }
          - depot: { call: 'presence.snapshot:1.0.0@default', with: { site: depot } }
      output:
        as: '[ .[].people[] | if type == "object" then (.person // .holder // .id) else . end ] | unique'
      export:
        as: '$context + { expected: ., missing: . }'
  - rollCall:
      fork:
        compete: true
        branches:
          - count:
              do:
                - anybody:
                    switch:
                      - nobody: { when: ($context.missing | length) == 0, then: exit }
                      - somebody: { then: collect }
                - collect:
                    listen:
                      to:
                        any:
                          - with:
                              type: spalla.device.checkin
                        until: ($context.missing | length) == 0
                    foreach:
                      item: checkin
                      do:
                        - strike:
                            set: ${ $checkin }
                            export:
                              as: '$context + { missing: ($context.missing - [ $checkin.personId ]) }'
          - tooLong:
              do:
                - tenMinutes:
                    wait: { minutes: 10 }
                - searchTeam:
                    call: human.task:1.0.0@default
                    with:
                      to: 'role:fire-chief'
                      title: People are still missing
                      data: ${ $context.missing }
  - allClear:
      call: human.approval:1.0.0@default
      with:
        to: 'role:fire-chief'
        question: All clear for re-entry?
        choices: [ all-clear ]
        quorum: 2
  - tellBuildings:
      emit:
        event:
          with:
            type: spalla.site.all-clear
            data: '${ { incident: $workflow.id } }'
  - restore:
      try:
        - lockAgain:
            call: device.command:1.0.0@default
            with:
              target: 'group:doors'
              command: resume
              ack: { mode: all, within: PT10S }
      catch:
        do:
          - lockByHand:
              call: human.task:1.0.0@default
              with:
                to: 'role:guard'
                title: Some doors did not go back to their schedule. Lock them by hand.
  - report:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $workflow.id }
        text: evacuation closed
        data: '${ { expected: $context.expected, missing: $context.missing } }'
output:
  as: '{ expected: ($context.expected | length), missing: $context.missing }'
