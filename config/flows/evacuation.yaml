# A confirmed fire evacuates its building and the others in the setting `buildings`; by default, all. Each building is made safe by a flow of its
# own. People check in at the muster points, and missing people are searched for. The doors return to their schedule after the all-clear.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: evacuation
  version: '2.0.0'
  title: Fire evacuation
  summary: A confirmed fire releases the doors, counts the people at the muster points, and waits for the all-clear.
  metadata:
    spalla/priority: life-safety
    spalla/permission: open
    spalla/singleton: '${ if ($settings.buildings // []) == [] then "all-buildings" else ($settings.buildings + [$site // empty] | unique | join(" "))[0:200] end }'
    spalla/settings:
      required: [ approvals, fire_chiefs, guards ]
      properties:
        panels:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Fire alarm panels,
            description: 'Without a choice, every device counts whose type can confirm a fire.' }
        buildings:
          { order: 2, type: array, uniqueItems: true, items: { format: site }, title: Buildings that are evacuated with this one,
            description: 'Without a choice, a fire here evacuates all buildings. To evacuate this building alone, choose only it.' }
        approvals: { order: 3, type: integer, minimum: 1, maximum: 32, default: 2, title: People who must give the all-clear }
        fire_chiefs: { order: 4, format: role, default: guard, title: Role of the fire chiefs }
        guards: { order: 5, format: role, default: guard, title: Role of the guards }
schedule:
  on:
    any:
      - with:
          type: spalla.device.fire-confirmed
          # Gateways accept this event only from a device whose profile declares it.
          source: '${ startswith("/sites/") }'
          subject: '${ ($settings.panels // []) as $chosen | $chosen == [] or IN($chosen[]) }'
use:
  functions:
    # The doors of `site` with and without `command`: those in the group `doors`, or all if the building has none in it.
    findDoors:
      do:
        - inGroup:
            call: device.list:1.0.0@default
            with: '${ . + { group: "doors" } }'
            output: { as: 'if .sites == [] then $input else . end' }
        - hasGroup:
            switch:
              - found: { when: .devices != null, then: exit }
              - none: { then: allDoors }
        - allDoors:
            call: device.list:1.0.0@default
            with: '${ . + { doors: true } }'
do:
  # `.sites` has each building with a device, also one that is not declared. The command only keeps the list of devices short.
  - listBuildings:
      call: device.list:1.0.0@default
      with: { command: recallToGround }
      output:
        as: '(if ($settings.buildings // []) == [] then .sites + ($sites | keys) else $settings.buildings end) + [$site // empty] | unique'
  - capture:
      set: '${ { alarm: $workflow.input[0].data, source: $workflow.input[0].source, buildings: ., expected: [], missing: [], doors: [] } }'
      export:
        as: .
  - makeSafe:
      fork:
        branches:
          - buildings:
              for: { each: building, in: $context.buildings }
              do:
                # The loop does not wait for the flow, so that a slow building does not delay the next one.
                - tryBuilding:
                    try:
                      - startBuilding:
                          run:
                            await: false
                            workflow:
                              namespace: spalla
                              name: evacuate-building
                              version: latest
                              input:
                                site: ${ $building }
                                # For version 1 of that flow.
                                building: ${ $building }
                                incident: ${ $workflow.id }
                    catch:
                      as: problem
                      do:
                        - noteBuilding:
                            set: ${ $problem.detail // $problem.title }
                            export: { as: '$context + { notStarted: (($context.notStarted // {}) + { ($building): . }) }' }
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
      for: { each: building, in: $context.buildings }
      do:
        - peopleInside:
            call: presence.snapshot:1.0.0@default
            with: { site: '${ $building }' }
            output:
              as: '$context.expected + [ .people[] | if type == "object" then (.person // .holder // .id) else . end ] | unique'
            export:
              as: '$context + { expected: ., missing: . }'
  - search:
      fork:
        branches:
          - byHand:
              if: $context.notStarted != null
              call: human.task:1.0.0@default
              with:
                to: ${ "role:" + $settings.fire_chiefs }
                title: '${ ("The doors were not released from here. Open them by hand in " + ($context.notStarted | keys | join(", ")))[0:900] }'
                data: ${ $context.notStarted }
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
                                      source: '${ startswith("/sites/") }'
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
                              to: ${ "role:" + $settings.fire_chiefs }
                              title: People are still missing
                              data: ${ $context.missing }
  - allClear:
      call: human.approval:1.0.0@default
      with:
        to: ${ "role:" + $settings.fire_chiefs }
        question: All clear for re-entry?
        choices: [ all-clear ]
        quorum: ${ $settings.approvals }
  - announceAllClear:
      emit:
        event:
          with:
            type: spalla.site.all-clear
            data: '${ { incident: $workflow.id, buildings: $context.buildings } }'
  - releasedDoors:
      for: { each: building, in: $context.buildings }
      do:
        - listDoors:
            call: findDoors
            with: { site: '${ $building }', command: release }
            export: { as: '$context + { doors: ($context.doors + .devices) }' }
  - restore:
      if: $context.doors != []
      try:
        - lockAgain:
            call: device.command:1.0.0@default
            with:
              targets: ${ $context.doors }
              command: resume
              ack: { mode: all, within: PT10S }
      catch:
        do:
          - lockByHand:
              call: human.task:1.0.0@default
              with:
                to: ${ "role:" + $settings.guards }
                title: Some doors did not return to their schedule. Lock them by hand.
  - report:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $workflow.id }
        text: evacuation closed
        data: '${ { expected: $context.expected, missing: $context.missing } }'
output:
  as: '{ expected: ($context.expected | length), missing: $context.missing }'
