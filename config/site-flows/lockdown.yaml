# Locks all doors of a building until somebody ends the lockdown, or until a time. People can leave at any time: the way out does not depend on
# software. A fire release opens the doors in spite of the lockdown, which is back in force after it. `notLocked` in the context has the
# doors that cannot be locked from here or have not confirmed it: every page shows them, and guards lock them by hand.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: lockdown
  version: '2.0.0'
  title: Lock all doors of a building
  summary: Locks the doors of a building. People can always leave, and guards lock the doors that do not confirm it.
  tags: { form: lockdown }
  metadata:
    spalla/scope: site
    spalla/permission: lockdown
    spalla/singleton: ${ "lockdown" }
    # An end counts that arrives while the doors are still being locked.
    spalla/event-ttl: PT1M
    spalla/settings:
      required: [ guards ]
      properties:
        guards: { order: 1, format: role, default: guard, title: Role of the guards }
input:
  schema:
    document:
      type: object
      required: [site, reason]
      properties:
        site: { type: string, minLength: 1 }
        reason: { type: string, minLength: 1, maxLength: 500 }
        # When the lockdown ends by itself, UTC. It can be changed with `end-lockdown`.
        until: { type: string, pattern: '^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$' }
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
      with: { site: '${ $site }', command: lockdown }
      export: { as: '$context + { doors: .devices, notLocked: .unsupported }' }
  - lockDoors:
      if: $context.doors != []
      try:
        - lock:
            call: device.command:1.0.0@default
            with:
              targets: ${ $context.doors }
              command: lockdown
              ack: { mode: all, within: PT5S }
      catch:
        as: problem
        do:
          # The error names each door that has failed, unless the command was refused as a whole.
          - unconfirmed:
              set: '${ [ ($problem.detail // "") | split(" failed: ")[1:] | join(" ") | split("; ")[] | split(": ")[0] | select(contains("/")) ] }'
              export: { as: '$context + { notLocked: ($context.notLocked + (if . == [] then $context.doors else . end)) }' }
  - recordFailure:
      if: $context.notLocked != []
      call: audit.note:1.0.0@default
      with:
        subject: ${ $context.site }
        text: '${ ("some doors did not confirm the lockdown; lock them by hand: " + ($context.notLocked | join(", ")))[0:900] }'
  - untilEnded:
      fork:
        compete: true
        branches:
          - byHand:
              do:
                - lockByHand:
                    if: $context.notLocked != []
                    call: human.task:1.0.0@default
                    with:
                      to: ${ "role:" + $settings.guards }
                      title: '${ ("Lockdown. These doors are not locked. Lock them by hand: " + ($context.notLocked | join(", ")))[0:900] }'
                      data: '${ { doors: $context.notLocked } }'
                    export: { as: '$context + { notLocked: [] }' }
                - nothingToDo:
                    wait: { days: 3650 }
          - ended:
              try:
                - waitForEnd:
                    # Without `until`, the flow pauses with an incident after a week, and the doors stay locked.
                    timeout:
                      after: '${ if $context.until == null then "P7D" else "PT" + ([1, ($context.until | fromdate) - $task.startedAt.epoch.seconds] | max | floor | tostring) + "S" end }'
                    listen:
                      to:
                        one:
                          with:
                            type: spalla.site.lockdown-ended
                    output: { as: '{ until: .[0].until }' }
              catch:
                errors: { with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout } }
                when: '${ $context.until != null }'
                do:
                  - recordEnd:
                      call: audit.note:1.0.0@default
                      with:
                        subject: ${ $context.site }
                        text: '${ "the lockdown ends as planned at " + $context.until }'
                      output: { as: '{ until: null }' }
  - endsLater:
      switch:
        - later: { when: .until != null, then: changeEnd }
        - now: { then: unlockDoors }
  - changeEnd:
      set: ${ . }
      export: { as: '$context + { until: .until }' }
      then: untilEnded
  - unlockDoors:
      try:
        - resume:
            if: $context.doors != []
            call: device.command:1.0.0@default
            with:
              targets: ${ $context.doors }
              command: resume
              ack: { mode: all, within: PT5S }
            output: { as: '{ choice: "approve" }' }
      catch:
        as: problem
        do:
          - byPolicy:
              switch:
                - denied: { when: '$problem.type | endswith("/authorization")', then: askGuards }
                - failed: { then: recordFailure }
          - recordFailure:
              call: audit.note:1.0.0@default
              with:
                subject: ${ $context.site }
                text: '${ "some doors did not confirm the end of the lockdown; check them: " + $problem.title }'
              output: { as: '{ choice: "approve" }' }
              then: exit
          # A policy requires approvals for the end of a lockdown.
          - askGuards:
              call: human.approval:1.0.0@default
              timeout: { after: { days: 7 } }
              with:
                to: ${ "role:" + $settings.guards }
                question: ${ "End the lockdown of " + $context.site + "?" }
                choices: [ approve, reject ]
                quorum: 2
          - stayLocked:
              switch:
                - rejected: { when: .choice == "reject", then: exit }
                - approved: { then: unlockApproved }
          - unlockApproved:
              call: device.command:1.0.0@default
              with:
                targets: ${ $context.doors }
                command: resume
                ack: { mode: all, within: PT5S }
              output: { as: '{ choice: "approve" }' }
  - waitAgain:
      switch:
        - rejected: { when: .choice == "reject", then: keepLocked }
        - ended: { then: end }
  - keepLocked:
      set: { until: null }
      then: changeEnd
output:
  as: '{ site: $context.site, outcome: "ended" }'
