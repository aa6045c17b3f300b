# A confirmed fire at a site immediately releases its doors and sends its lifts to the ground floor. The flow runs in the site group, so it
# also works while the site is disconnected from the mesh. `evacuation` handles everything else, for all buildings. The doors return to
# their schedule after the all-clear of the evacuation, or after the fire chiefs have given the all-clear at the site.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: fire-release
  version: '2.0.0'
  title: Open the doors of a building on fire
  summary: A confirmed fire releases the doors of its building, also while the building is cut off.
  metadata:
    spalla/scope: site
    spalla/priority: life-safety
    spalla/permission: open
    spalla/singleton: ${ "fire" }
    # Do not retain events: an earlier all-clear refers to another fire.
    spalla/event-ttl: PT0S
    spalla/settings:
      required: [ approvals, fire_chiefs ]
      properties:
        panels:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Fire alarm panels,
            description: 'Without a choice, every device counts whose type can confirm a fire.' }
        approvals: { order: 2, type: integer, minimum: 1, maximum: 32, default: 2, title: People who must give the all-clear }
        fire_chiefs: { order: 3, format: role, default: guard, title: Role of the fire chiefs }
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
  - listDoors:
      call: findDoors
      with: { site: '${ $site }', command: release }
      export: { as: '{ doors: .devices, unsupported }' }
  - listLifts:
      call: device.list:1.0.0@default
      with: { site: '${ $site }', command: recallToGround }
      export: { as: '$context + { lifts: .devices }' }
  - makeSafe:
      fork:
        branches:
          - otherDoors:
              if: $context.unsupported != []
              call: audit.note:1.0.0@default
              with:
                subject: ${ $workflow.id }
                text: '${ ("these doors cannot be released; open them by hand: " + ($context.unsupported | join(", ")))[0:900] }'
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
              if: $context.lifts != []
              try:
                - toGround:
                    call: device.command:1.0.0@default
                    with:
                      targets: ${ $context.lifts }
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
                        data: '${ .buildings == null or any(.buildings[]; . == $site) }'
          - clearedAtSite:
              call: human.approval:1.0.0@default
              with:
                to: ${ "role:" + $settings.fire_chiefs }
                question: All clear in this building?
                choices: [ all-clear ]
                quorum: ${ $settings.approvals }
  - lockAgain:
      if: $context.doors != []
      try:
        - resume:
            call: device.command:1.0.0@default
            with:
              targets: ${ $context.doors }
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
