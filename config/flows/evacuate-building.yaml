# Makes one building safe: releases its doors and sends its lifts to the ground floor. If a device does not respond or cannot be released, a
# fire warden gets a work item. Started by `evacuation` with {site, incident}.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: evacuate-building
  version: '2.0.0'
  title: Make one building safe
  summary: Part of the evacuation. Releases the doors of one building and sends its lifts to the ground floor.
  metadata:
    spalla/priority: life-safety
    spalla/permission: open
    spalla/business-key: ${ .building }
    spalla/singleton: ${ .building }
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
  - remember:
      set: ${ . }
      export: { as: . }
  - listDoors:
      call: findDoors
      with: { site: '${ $context.building }', command: release }
      export: { as: '$context + { doors: .devices, unsupported }' }
  - listLifts:
      call: device.list:1.0.0@default
      with: { site: '${ $context.building }', command: recallToGround }
      export: { as: '$context + { lifts: .devices }' }
  - makeSafe:
      fork:
        branches:
          - otherDoors:
              if: $context.unsupported != []
              call: human.task:1.0.0@default
              with:
                to: ${ "role:" + $settings.fire_wardens }
                title: '${ ("These doors cannot be released from here. Open them by hand: " + ($context.unsupported | join(", ")))[0:900] }'
                data: '${ { doors: $context.unsupported } }'
          - doors:
              if: $context.doors != []
              try:
                - release:
                    call: device.command:1.0.0@default
                    timeout: { after: { seconds: 5 } }
                    with:
                      targets: ${ $context.doors }
                      command: release
                      ack: { mode: all, within: PT3S }
              catch:
                as: problem
                retry:
                  delay: { seconds: 1 }
                  limit: { attempt: { count: 5 } }
                do:
                  - openByHand:
                      call: human.task:1.0.0@default
                      with:
                        to: ${ "role:" + $settings.fire_wardens }
                        title: ${ "Open the doors by hand in " + $context.building }
                        checklist: [ stair doors, main doors, turnstiles dropped ]
                        data: '${ { reason: $problem.title, detail: ($problem.detail // "")[0:2000] } }'
          - lifts:
              if: $context.lifts != []
              try:
                - toGround:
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
                        title: ${ "A lift in " + $context.building + " does not respond. Check that it is empty." }
                        data: '${ { reason: $problem.title } }'
  - note:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $context.incident }
        text: '${ "made safe: " + $context.building }'
output:
  as: '{ building: $context.building, outcome: "safe" }'
