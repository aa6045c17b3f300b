# A confirmed fire in a building opens its doors and calls its lifts down at once, also where nobody outside can be reached: it lives in
# the building's own group. `evacuation` does the rest, for all buildings. The doors go back to their schedule when the evacuation says
# that all is clear, or two fire chiefs say it in the building, whichever is heard first.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: fire-release
  version: '1.0.0'
  title: Open the doors of a building on fire
  metadata:
    spalla/scope: site
    spalla/priority: life-safety
    spalla/singleton: ${ "fire" }
    # An all-clear of before is of another fire.
    spalla/event-ttl: PT0S
schedule:
  on:
    any:
      - with:
          type: spalla.device.fire-confirmed
do:
  - makeSafe:
      fork:
        branches:
          - doors:
              try:
                - release:
                    call: device.command:1.0.0@default
                    timeout: { after: { seconds: 5 } }
                    with:
                      target: 'group:doors'
                      command: release
                      ack: { mode: all, within: PT3S }
              catch:
                retry:
                  delay: { seconds: 1 }
                  limit: { attempt: { count: 5 } }
                do:
                  - openByHand:
                      call: audit.note:1.0.0@default
                      with:
                        subject: ${ $workflow.id }
                        text: not every door answered; they must be opened by hand
          - lifts:
              try:
                - toGround:
                    call: device.command:1.0.0@default
                    with:
                      target: 'group:lifts'
                      command: recallToGround
                      ack: { mode: all, within: PT30S }
              catch:
                do:
                  - liftsUnsure:
                      call: audit.note:1.0.0@default
                      with:
                        subject: ${ $workflow.id }
                        text: a lift did not answer; somebody must look whether it is empty
  - untilClear:
      fork:
        compete: true
        branches:
          - byTheMesh:
              listen:
                to:
                  any:
                    - with:
                        type: spalla.site.all-clear
                        # One that was held up by a broken link is of an earlier fire, or was said by people who could not see this one.
                        historical: ${ . != true }
          - byTheBuilding:
              call: human.approval:1.0.0@default
              with:
                to: 'role:fire-chief'
                question: All clear in this building?
                choices: [ all-clear ]
                quorum: 2
  - lockAgain:
      try:
        - resume:
            call: device.command:1.0.0@default
            with:
              target: 'group:doors'
              command: resume
              ack: { mode: all, within: PT10S }
      catch:
        do:
          - lockByHand:
              call: audit.note:1.0.0@default
              with:
                subject: ${ $workflow.id }
                text: not every door went back to its schedule; lock them by hand
output:
  as: '{ clear: true }'
