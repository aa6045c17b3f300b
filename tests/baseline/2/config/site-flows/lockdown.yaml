# Locks all doors of a building until somebody ends the lockdown, or until a time. People can leave at any time: the way out does not depend on
# software. A fire release opens the doors in spite of the lockdown, which is back in force after it.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: lockdown
  version: '1.0.0'
  title: Lock all doors of a building
  tags: { form: lockdown }
  metadata:
    spalla/scope: site
    spalla/permission: lockdown
    spalla/singleton: ${ "lockdown" }
    # An end counts that arrives while the doors are still being locked.
    spalla/event-ttl: PT1M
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
do:
  - remember:
      set: ${ . }
      export: { as: . }
  - lockDoors:
      try:
        - lock:
            call: device.command:1.0.0@default
            with:
              target: 'group:doors'
              command: lockdown
              ack: { mode: all, within: PT5S }
      catch:
        as: problem
        do:
          - recordFailure:
              call: audit.note:1.0.0@default
              with:
                subject: ${ $context.site }
                text: '${ "some doors did not confirm the lockdown; lock them by hand: " + $problem.title }'
  - untilEnded:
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
            call: device.command:1.0.0@default
            with:
              target: 'group:doors'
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
                to: 'role:guard'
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
                target: 'group:doors'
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
