# A confirmed fire at a site immediately releases its doors and sends its lifts to the ground floor. The flow runs in the site group, so it
# also works while the site is disconnected from the mesh. `evacuation` handles everything else, for all buildings. The doors return to
# their schedule after the all-clear of the evacuation, or after two fire chiefs have given the all-clear at the site.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: fire-release
  version: '1.0.0'
  title: Open the doors of a building on fire
  metadata:
    spalla/scope: site
    spalla/priority: life-safety
    spalla/permission: open
    spalla/singleton: ${ "fire" }
    # Do not retain events: an earlier all-clear refers to another fire.
    spalla/event-ttl: PT0S
schedule:
  on:
    any:
      - with:
          type: spalla.device.fire-confirmed
          # Adapt this to the names of your fire panels: `fire-panel`, `fire-panel-2`, … Other devices cannot open the doors.
          source: '${ test("^/sites/[^/]+/devices/fire-panel(-[0-9]+)?$") }'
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
                        text: some doors did not respond; open them by hand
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
                  - noteLiftFailure:
                      call: audit.note:1.0.0@default
                      with:
                        subject: ${ $workflow.id }
                        text: a lift did not respond; check that it is empty
  - untilClear:
      fork:
        compete: true
        branches:
          - clearedByMesh:
              listen:
                to:
                  any:
                    - with:
                        type: spalla.site.all-clear
                        # Ignore an all-clear that was delayed by a broken link: it refers to an earlier fire, or was given without
                        # knowledge of this one.
                        historical: ${ . != true }
          - clearedAtSite:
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
                text: some doors did not return to their schedule; lock them by hand
output:
  as: '{ clear: true }'
