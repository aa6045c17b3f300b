# A confirmed fire at any site evacuates all buildings. Each building is made safe by a flow of its own. People check in at the muster
# points, and missing people are searched for. The doors return to their schedule after two fire chiefs have given the all-clear.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: evacuation
  version: '1.0.0'
  title: Fire evacuation of all buildings
  metadata:
    spalla/priority: life-safety
    spalla/permission: open
    spalla/singleton: ${ "all-buildings" }
schedule:
  on:
    any:
      - with:
          type: spalla.device.fire-confirmed
          # Adapt this to the names of your fire panels: `fire-panel`, `fire-panel-2`, … Other devices cannot start an evacuation.
          source: '${ test("^/sites/[^/]+/devices/fire-panel(-[0-9]+)?$") }'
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
                # The loop does not wait for the flow, so that a slow building does not delay the next one.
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
          - notifyPeople:
              try:
                - broadcast:
                    call: notify.broadcast:1.0.0@default
                    with:
                      audience: all
                      template: evacuate-now
                      data: '${ { source: $context.source } }'
              catch:
                do:
                  - noteFailedBroadcast:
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
                - checkMissing:
                    switch:
                      - noneMissing: { when: ($context.missing | length) == 0, then: exit }
                      - someMissing: { then: collect }
                - collect:
                    listen:
                      to:
                        any:
                          - with:
                              type: spalla.device.checkin
                              source: '${ test("/devices/muster(-[0-9]+)?$") }'
                        until: ($context.missing | length) == 0
                    foreach:
                      item: checkin
                      do:
                        - removePerson:
                            set: ${ $checkin }
                            export:
                              as: '$context + { missing: ($context.missing - [ $checkin.personId ]) }'
          - searchAfterTimeout:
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
  - announceAllClear:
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
                title: Some doors did not return to their schedule. Lock them by hand.
  - report:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $workflow.id }
        text: evacuation closed
        data: '${ { expected: $context.expected, missing: $context.missing } }'
output:
  as: '{ expected: ($context.expected | length), missing: $context.missing }'
