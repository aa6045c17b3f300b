# Makes one building safe: releases its doors and sends its lifts to the ground floor. If a device does not respond, a fire warden gets a
# work item. Started by `evacuation` with {building, incident}.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: evacuate-building
  version: '1.0.0'
  title: Make one building safe
  metadata:
    spalla/priority: life-safety
    spalla/permission: open
    spalla/business-key: ${ .building }
    spalla/singleton: ${ .building }
input:
  schema:
    document:
      type: object
      required: [building, incident]
      properties:
        building: { type: string, minLength: 1 }
        incident: { type: string, minLength: 1 }
do:
  - remember:
      set: ${ . }
      export: { as: . }
  - makeSafe:
      fork:
        branches:
          - doors:
              try:
                - release:
                    call: device.command:1.0.0@default
                    timeout: { after: { seconds: 5 } }
                    with:
                      target: ${ "group:" + $context.building + "/doors" }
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
                        to: ${ "role:fire-warden-" + $context.building }
                        title: ${ "Open the doors by hand in " + $context.building }
                        checklist: [ stair doors, main doors, turnstiles dropped ]
                        data: '${ { reason: $problem.title } }'
          - lifts:
              try:
                - toGround:
                    call: device.command:1.0.0@default
                    with:
                      target: ${ "group:" + $context.building + "/lifts" }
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
                        to: ${ "role:fire-warden-" + $context.building }
                        title: ${ "A lift in " + $context.building + " does not respond. Check that it is empty." }
                        data: '${ { reason: $problem.title } }'
  - note:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $context.incident }
        text: '${ "made safe: " + $context.building }'
output:
  as: '{ building: $context.building, outcome: "safe" }'
