# A confirmed fire evacuates its building, and the others that the setting `buildings` chooses. Each building is made safe by a flow of its
# own. Everybody who may be inside gets a message; the roll call shows who was not reached. People check in at the muster points or
# are marked on the roll call, and missing people are searched for. The doors return to their schedule after the all-clear.
# Every alarm releases the doors, so this flow must not be a singleton. An alarm for buildings that are being evacuated does nothing else,
# except during a drill.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: evacuation
  version: '4.0.0'
  title: Fire evacuation
  summary: A confirmed fire releases the doors, counts the people at the muster points, and waits for the all-clear.
  tags: { form: evacuation }
  metadata:
    spalla/priority: life-safety
    # Each of `$context.buildings` keeps its doors released until `$context.allClear` is set, or the instance is cancelled. While it is cut off,
    # `approvals` of its `chiefs` can end that. Its roll call keeps the people in `inside`.
    spalla/effects: [ evacuation, all-clear ]
    spalla/permission: open
    spalla/settings:
      required: [ approvals, fire_chiefs, guards ]
      properties:
        panels:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Fire alarm panels,
            description: 'Without a choice, every device counts whose type can confirm a fire.' }
        buildings:
          { order: 2, type: array, uniqueItems: true, items: { format: site }, title: Buildings that are evacuated with this one,
            description: 'Without a choice, a fire evacuates only its own building.' }
        approvals: { order: 3, type: integer, minimum: 1, maximum: 32, default: 2, title: People who must give the all-clear }
        fire_chiefs: { order: 4, format: role, default: guard, title: Role of the fire chiefs }
        guards: { order: 5, format: role, default: guard, title: Role of the guards }
        subject: { order: 6, type: string, maxLength: 200, title: Subject of the evacuation message }
        message:
          { order: 7, type: string, maxLength: 2000, title: Text of the evacuation message,
            description: 'The names of the buildings follow it. Without a text, the message is in English.' }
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
    # Returns at most 1,000 doors to their schedule. `failed` has those that have not confirmed it.
    resumeDoors:
      try:
        - lockAgain:
            call: device.command:1.0.0@default
            with:
              targets: ${ .doors }
              command: resume
              ack: { mode: all, within: PT10S, partial: true }
            output: { as: '{ failed: (.failed // []) }' }
      catch:
        do:
          - noteFailure:
              set: '${ { failed: .doors } }'
do:
  # Only `.evacuated` is used. The command keeps the list of devices short.
  - listBuildings:
      call: device.list:1.0.0@default
      with: { command: recallToGround }
      output:
        as: >-
          (.evacuated // []) as $evacuated
          | (($settings.buildings // []) + [$site // empty] | unique)
          | { alarmed: ., buildings: (if . - $evacuated == [] then [] else . end) }
  - capture:
      set:
        incident: ${ $workflow.id }
        alarm: ${ $workflow.input[0].data }
        source: ${ $workflow.input[0].source }
        alarmed: ${ .alarmed }
        # Empty if other instances evacuate them all.
        buildings: ${ .buildings }
        names: '${ (.buildings | map($sites[.].title // .) | join(", "))[0:400] }'
        chiefs: ${ "role:" + $settings.fire_chiefs }
        approvals: ${ $settings.approvals }
        inside: {}
        expected: []
        missing: []
      export:
        as: .
  - makeSafe:
      fork:
        branches:
          - buildings:
              for: { each: building, in: $context.alarmed }
              do:
                # The loop does not wait for the flow, so that a slow building does not delay the next one.
                - tryBuilding:
                    try:
                      - startBuilding:
                          metadata: { spalla/milestone: Order to the doors }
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
          - announce:
              if: $context.buildings != []
              emit:
                event:
                  with:
                    type: spalla.site.evacuating
                    data: '${ { incident: $workflow.id, buildings: $context.buildings, alarm: $context.alarm } }'
  # People must not take a fire for the drill that is going on.
  - correctDrill:
      if: $context.buildings == [] and $context.alarmed != []
      try:
        - broadcastAgain:
            call: notify.broadcast:1.0.0@default
            with:
              audience: '${ "site:" + ($context.alarmed | join(",")) }'
              template: evacuate-now
              data: '${ { source: $context.source, subject: $settings.subject, text: $settings.message, onlyAfterDrill: true } }'
      catch:
        do:
          - noteFailedCorrection:
              call: audit.note:1.0.0@default
              with: { subject: '${ $workflow.id }', text: the evacuation message has reached no one }
  - checkRepeated:
      switch:
        - repeatedAlarm: { when: '$context.buildings == []', then: end }
        - newFire: { then: headCount }
  # More people than this flow can follow are counted on the page of the roll call.
  - headCount:
      for: { each: building, in: $context.buildings }
      do:
        - tryCount:
            try:
              - peopleInside:
                  call: presence.snapshot:1.0.0@default
                  with: { site: '${ $building }' }
                  output:
                    as: '[ .people[0:501][] | if type == "object" then (.person // .holder // .id) else . end ]'
                  export:
                    as: >-
                      ($context.inside + { ($building): . }) as $inside
                      | ($context.expected + . | unique)
                      | if length > 500 then $context + { tooMany: true } else $context + { expected: ., missing: ., inside: $inside } end
            catch:
              do:
                - noteTooMany:
                    set: { tooMany: true }
                    export: { as: $context + . }
  - search:
      fork:
        branches:
          - notifyPeople:
              try:
                - broadcast:
                    metadata: { spalla/milestone: { title: Message to everybody, expect: { delivered: true } } }
                    call: notify.broadcast:1.0.0@default
                    with:
                      audience: '${ "site:" + ($context.buildings | join(",")) }'
                      template: evacuate-now
                      data: '${ { source: $context.source, subject: $settings.subject, text: $settings.message } }'
              catch:
                do:
                  - noteFailedBroadcast:
                      call: audit.note:1.0.0@default
                      with: { subject: '${ $workflow.id }', text: the evacuation message has reached no one }
          - countByHand:
              if: $context.tooMany == true
              call: human.task:1.0.0@default
              with:
                to: ${ "role:" + $settings.fire_chiefs }
                title: '${ "More than 500 people were inside " + $context.names + ". Check on the page Roll call that no one is missing." }'
          - byHand:
              if: $context.notStarted != null
              call: human.task:1.0.0@default
              with:
                to: ${ "role:" + $settings.fire_chiefs }
                title: >-
                  ${ "The doors were not released from here. Before the all-clear, open them by hand in "
                  + ($context.notStarted | keys | map($sites[.].title // .) | join(", "))[0:400] }
                data: ${ $context.notStarted }
          - rollCall:
              metadata: { spalla/milestone: Roll call }
              fork:
                compete: true
                branches:
                  - count:
                      do:
                        - checkMissing:
                            switch:
                              - noneMissing: { when: ($context.missing | length) == 0, then: exit }
                              - someMissing: { then: collect }
                        # Another building must not call the search off.
                        - collect:
                            listen:
                              to:
                                any:
                                  - with:
                                      type: spalla.device.checkin
                                      source: '${ startswith("/sites/") and (split("/")[2] | IN($context.buildings[])) }'
                                  - with:
                                      type: spalla.site.roll-call-finished
                                      source: '${ startswith("/sites/") and (split("/")[2] | IN($context.buildings[])) }'
                                      # A late one may be about an earlier fire.
                                      historical: ${ . != true }
                                  - with:
                                      type: spalla.site.roll-call-marked
                                      source: '${ startswith("/sites/") and (split("/")[2] | IN($context.buildings[])) }'
                                until: ($context.missing | length) == 0
                            foreach:
                              item: checkin
                              do:
                                - removePerson:
                                    # Marks from before the alarm belong to an earlier fire. `sought` can name people whom no door has seen.
                                    # Its limit keeps the context small, and leaves room for 100 beside the 500 who are counted.
                                    if: $checkin.atMs == null or $checkin.atMs >= $workflow.startedAt.epoch.milliseconds
                                    set: ${ $checkin }
                                    export:
                                      as: >-
                                        ($checkin.notSafe // []) as $changed | ($context.expected - ($context.expected - $changed)) as $again
                                        | ($context.missing - $changed + $again) as $open
                                        | ($checkin.sought // [])[0:([ 600 - ($open | length), 0 ] | max)] as $sought
                                        | $context + { missing: (($open + $sought | unique) - ($checkin.safe // [ $checkin.personId ])) }
                  - searchAfterTimeout:
                      do:
                        - tenMinutes:
                            wait: { minutes: 10 }
                        - searchTeam:
                            metadata: { spalla/milestone: { title: Search, optional: true } }
                            call: human.task:1.0.0@default
                            with:
                              to: ${ "role:" + $settings.fire_chiefs }
                              title: ${ "People are still missing in " + $context.names + ". Open this task for their names and last doors." }
                              data: '${ { missing: $context.missing, rollCalls: $context.buildings } }'
  # Votes from before a further alarm do not count.
  - untilClear:
      metadata: { spalla/milestone: All clear }
      fork:
        compete: true
        branches:
          - allClear:
              call: human.approval:1.0.0@default
              with:
                to: ${ "role:" + $settings.fire_chiefs }
                question: '${ "All clear for re-entry? " + $context.names }'
                choices: [ all-clear ]
                quorum: ${ $settings.approvals }
                data: '${ { rollCalls: $context.buildings } }'
              export: { as: '$context + { allClear: true, cleared: $context.buildings }' }
          - nextAlarm:
              listen:
                to:
                  one:
                    with:
                      type: spalla.device.fire-confirmed
                      source: '${ startswith("/sites/") and (split("/")[2] | IN($context.buildings[])) }'
                      historical: ${ . != true }
  - checkClear:
      switch:
        - alarm: { when: $context.allClear != true, then: untilClear }
        - clear: { then: findCleared }
  # A building that another instance evacuates stays released until the all-clear of that one.
  - findCleared:
      call: device.list:1.0.0@default
      with: { command: recallToGround }
      export: { as: '$context + { cleared: ($context.cleared - (.evacuated // [])), doors: [] }' }
  - announceAllClear:
      if: $context.isAnnounced != true
      emit:
        event:
          with:
            type: spalla.site.all-clear
            data: '${ { incident: $workflow.id, buildings: $context.cleared } }'
      export: { as: '$context + { isAnnounced: true }' }
  - releasedDoors:
      for: { each: building, in: $context.cleared }
      do:
        - listDoors:
            call: device.list:1.0.0@default
            with: { site: '${ $building }', doors: true, command: release }
            export: { as: '$context + { doors: ($context.doors + .devices) }' }
      output: { as: '{}' }
  - untilRestored:
      fork:
        compete: true
        branches:
          # Withdraws the commands and the work item that would lock doors.
          - nextFire:
              listen:
                to:
                  one:
                    with:
                      type: spalla.site.evacuating
                      source: '${ startswith("/flows/") }'
                      data: '${ .incident != $context.incident and any(.buildings[]?; IN($context.cleared[])) }'
              output: { as: '{ isInterrupted: true }' }
          - lock:
              do:
                - restore:
                    fork:
                      branches:
                        - firstThousand:
                            if: ($context.doors | length) > 0
                            call: resumeDoors
                            with: { doors: '${ $context.doors[0:1000] }' }
                        - secondThousand:
                            if: ($context.doors | length) > 1000
                            call: resumeDoors
                            with: { doors: '${ $context.doors[1000:2000] }' }
                        - thirdThousand:
                            if: ($context.doors | length) > 2000
                            call: resumeDoors
                            with: { doors: '${ $context.doors[2000:3000] }' }
                        - fourthThousand:
                            if: ($context.doors | length) > 3000
                            call: resumeDoors
                            with: { doors: '${ $context.doors[3000:] }' }
                    output: { as: '{ doors: [ .[].failed[]? ] }' }
                - lockByHand:
                    if: .doors != []
                    call: human.task:1.0.0@default
                    with:
                      to: ${ "role:" + $settings.guards }
                      title: >-
                        ${ "Some doors did not return to their schedule. Lock them by hand in "
                        + (.doors | map(split("/")[0]) | unique | map($sites[.].title // .) | join(", "))[0:400] }
                      data: '${ { doors: .doors[0:500] } }'
  - checkRestored:
      switch:
        - interrupted: { when: .isInterrupted == true, then: findCleared }
        - restored: { then: report }
  - report:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $workflow.id }
        text: evacuation closed
        data: '${ if $context.tooMany == true then { countedOnRollCall: true } else { expected: $context.expected, missing: $context.missing } end }'
output:
  as: 'if $context.tooMany == true then { countedOnRollCall: true } else { expected: ($context.expected | length), missing: $context.missing } end'
