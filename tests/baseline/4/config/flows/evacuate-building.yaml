# Makes one building safe: releases its doors and sends its lifts to the ground floor. If a device does not respond or cannot be released, a
# fire warden gets a work item. `evacuation` starts it with {site, incident} for every alarm, so it must not be a singleton.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: evacuate-building
  version: '3.0.0'
  title: Make one building safe
  summary: Part of the evacuation. Releases the doors of one building and sends its lifts to the ground floor.
  metadata:
    spalla/priority: life-safety
    spalla/permission: open
    spalla/business-key: ${ .building }
    # Do not retain events: an earlier all-clear refers to another fire.
    spalla/event-ttl: PT0S
    spalla/settings:
      required: [ fire_wardens ]
      properties:
        fire_wardens: { order: 1, format: role, default: guard, title: Role of the fire wardens }
input:
  schema:
    document:
      type: object
      required: [incident]
      anyOf: [ { required: [site] }, { required: [building] } ]
      properties:
        site: { type: string, minLength: 1, examples: [ main-building ] }
        # Another name for `site`, with which the flow uses the settings for all buildings.
        building: { type: string, minLength: 1 }
        incident: { type: string, minLength: 1 }
  from: '{ building: (.site // .building), incident }'
use:
  functions:
    # After its cancellation, an evacuation must not release a door that connects later.
    findEnd:
      call: device.list:1.0.0@default
      with: { site: '${ $context.building }', command: recallToGround }
      output: { as: '{ isOver: ($context.isEvacuated and all((.evacuated // [])[]; . != $context.building)) }' }
    # Releases at most 1,000 doors. `failed` has those that have not confirmed it.
    releaseDoors:
      try:
        - release:
            call: device.command:1.0.0@default
            timeout: { after: { seconds: 5 } }
            with:
              targets: ${ .doors }
              command: release
              ack: { mode: all, within: PT3S, partial: true }
            output: { as: '{ failed: (.failed // []) }' }
      catch:
        do:
          - noteFailure:
              set: '${ { failed: .doors } }'
do:
  - remember:
      set: ${ . }
      export: { as: '. + { name: ($sites[.building].title // .building), attempts: 0 }' }
  - listDoors:
      call: device.list:1.0.0@default
      with: { site: '${ $context.building }', doors: true, command: release }
      export: { as: '$context + { doors: .devices, unsupported, isEvacuated: any((.evacuated // [])[]; . == $context.building) }' }
  - listLifts:
      call: device.list:1.0.0@default
      with: { site: '${ $context.building }', command: recallToGround }
      export: { as: '$context + { lifts: .devices }' }
  - makeSafe:
      fork:
        branches:
          - untilClear:
              fork:
                compete: true
                branches:
                  # Withdraws the work items about doors, and ends the attempts to release them.
                  - allClear:
                      metadata: { spalla/milestone: { title: All clear, optional: true } }
                      listen:
                        to:
                          one:
                            with:
                              type: spalla.site.all-clear
                              source: '${ startswith("/flows/") }'
                              historical: ${ . != true }
                              data: '${ .buildings == null or any(.buildings[]; . == $context.building) }'
                  - allDoors:
                      fork:
                        branches:
                          - otherDoors:
                              if: $context.unsupported != []
                              call: human.task:1.0.0@default
                              with:
                                to: ${ "role:" + $settings.fire_wardens }
                                title: '${ "Some doors in " + $context.name + " cannot be released from here. Check that they are open." }'
                                data: '${ { doors: $context.unsupported[0:500] } }'
                          - doors:
                              metadata: { spalla/milestone: Order to the doors }
                              if: $context.doors != []
                              do:
                                # At the same time, so that a door that does not respond delays no other.
                                - releaseAll:
                                    input: { from: '{}' }
                                    fork:
                                      branches:
                                        - firstThousand:
                                            call: releaseDoors
                                            with: { doors: '${ $context.doors[0:1000] }' }
                                        - secondThousand:
                                            if: ($context.doors | length) > 1000
                                            call: releaseDoors
                                            with: { doors: '${ $context.doors[1000:2000] }' }
                                        - thirdThousand:
                                            if: ($context.doors | length) > 2000
                                            call: releaseDoors
                                            with: { doors: '${ $context.doors[2000:3000] }' }
                                        - fourthThousand:
                                            if: ($context.doors | length) > 3000
                                            call: releaseDoors
                                            with: { doors: '${ $context.doors[3000:4000] }' }
                                    export: { as: '$context + { doors: [ .[].failed[]? ], attempts: ($context.attempts + 1) }' }
                                - checkDoors:
                                    switch:
                                      - released: { when: '$context.doors == []', then: exit }
                                      - gaveUp: { when: $context.attempts >= 6, then: byHand }
                                      - again: { then: pause }
                                - pause:
                                    wait: { seconds: 1 }
                                - findEnd:
                                    call: findEnd
                                - checkEnd:
                                    switch:
                                      - over: { when: .isOver, then: exit }
                                      - again: { then: releaseAll }
                                - byHand:
                                    fork:
                                      compete: true
                                      branches:
                                        - openByHand:
                                            metadata: { spalla/milestone: { title: Opening by hand, optional: true } }
                                            call: human.task:1.0.0@default
                                            with:
                                              to: ${ "role:" + $settings.fire_wardens }
                                              title: ${ "Open the doors by hand in " + $context.name }
                                              data: '${ { doors: $context.doors[0:500] } }'
                                        # Withdraws the work item once all its doors have confirmed.
                                        - keepTrying:
                                            do:
                                              - longPause:
                                                  wait: { seconds: 10 }
                                              - findLateEnd:
                                                  call: findEnd
                                              - checkLateEnd:
                                                  switch:
                                                    - over: { when: .isOver, then: exit }
                                                    - again: { then: releaseAgain }
                                              - releaseAgain:
                                                  call: releaseDoors
                                                  with: { doors: '${ $context.doors[0:1000] }' }
                                                  export: { as: '$context + { doors: ($context.doors[1000:] + .failed) }' }
                                              - checkAgain:
                                                  switch:
                                                    - released: { when: '$context.doors == []', then: exit }
                                                    - again: { then: longPause }
          - lifts:
              if: $context.lifts != []
              try:
                - toGround:
                    metadata: { spalla/milestone: Lifts }
                    call: device.command:1.0.0@default
                    with:
                      targets: ${ $context.lifts }
                      command: recallToGround
                      ack: { mode: all, within: PT30S }
              catch:
                as: problem
                retry:
                  delay: { seconds: 2 }
                  limit: { attempt: { count: 10 } }
                do:
                  - checkLifts:
                      call: human.task:1.0.0@default
                      with:
                        to: ${ "role:" + $settings.fire_wardens }
                        title: ${ "A lift in " + $context.name + " does not respond. Check that it is empty." }
                        data: '${ { reason: $problem.title } }'
  - note:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $context.incident }
        text: '${ "made safe: " + $context.building }'
output:
  as: '{ building: $context.building, outcome: "safe" }'
