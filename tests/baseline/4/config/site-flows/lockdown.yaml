# Locks down all doors of a building, or of an area in it, until somebody ends the lockdown, or until a time. People can leave at any time:
# the way out does not depend on software. A fire release opens the doors in spite of the lockdown, which is back in force after it. The
# guards get a work item with the doors that do not confirm it. A second start extends the lockdown, and leaves its end to the first instance.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: lockdown
  version: '3.0.0'
  title: Lock all doors of a building
  summary: Locks the doors of a building. People can always leave, and guards lock the doors that do not confirm it.
  tags: { form: lockdown }
  metadata:
    spalla/scope: site
    spalla/permission: lockdown
    # An end counts that arrives while the flow is not listening.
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
        # Without it: the whole building.
        area: { type: string, minLength: 1 }
do:
  - lock:
      metadata: { spalla/milestone: Order to the doors }
      call: access.lockdown:1.0.0@default
      with:
        site: ${ $site }
        area: ${ .area }
        reason: ${ .reason }
        # A date that does not exist must not prevent the lockdown.
        until: '${ try (.until | fromdate | todate) catch null }'
        to: ${ "role:" + $settings.guards }
      export: { as: '{ area, until, outcome: (if .instance == $workflow.id then "ended" else "extended" end) }' }
  - isFirst:
      switch:
        - second: { when: $context.outcome == "extended", then: end }
        - first: { then: untilEnded }
  - untilEnded:
      metadata: { spalla/milestone: Lockdown }
      try:
        - waitForEnd:
            timeout:
              after: '${ if $context.until == null then "P7D" else "PT" + ([1, ($context.until[0:19] + "Z" | fromdate) - $task.startedAt.epoch.seconds] | max | floor | tostring) + "S" end }'
            listen:
              to:
                any:
                  - with: { type: spalla.site.lockdown-ended, data: '${ (.site // $site) == $site and .area == $context.area }' }
                  - with: { type: spalla.site.area-lockdown-ended, data: '${ (.site // $site) == $site and .area == $context.area }' }
            output: { as: '{ isRequested: true, until: .[0].until }' }
      catch:
        errors: { with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout } }
        do:
          - timeIsUp:
              set: { isRequested: false }
      export: { as: '$context + { request: ., waitedFor: $context.until }' }
  - readLockdown:
      call: access.modes:1.0.0@default
      with: { site: '${ $site }' }
      output: { as: '[ .lockdowns[] | select(.instance == $workflow.id) ][0] // {}' }
      export: { as: '$context + { until, extensions }' }
  - decide:
      switch:
        - endedByAnotherFlow: { when: .instance == null, then: end }
        - later: { when: $context.request.until != null, then: changeEnd }
        - now: { when: $context.request.isRequested, then: endLockdown }
        - extended: { when: .until == null or .until != $context.waitedFor, then: untilEnded }
        - due: { then: recordEnd }
  - changeEnd:
      call: access.lockdown:1.0.0@default
      with:
        site: ${ $site }
        area: ${ $context.area }
        until: '${ try ($context.request.until | fromdate | todate) catch null }'
      export: { as: '$context + { until }' }
      then: untilEnded
  - recordEnd:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $site }
        text: '${ "the lockdown has reached its planned end, " + $context.until }'
  - endLockdown:
      try:
        - unlock:
            metadata: { spalla/milestone: { title: End of the lockdown, expect: { ended: true } } }
            call: access.endLockdown:1.0.0@default
            with: { site: '${ $site }', area: '${ $context.area }', extensions: '${ $context.extensions }' }
      catch:
        errors: { with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/authorization } }
        do:
          # A policy requires approvals for the end of a lockdown.
          - askGuards:
              metadata: { spalla/milestone: { title: Approval, optional: true } }
              call: human.approval:1.0.0@default
              timeout: { after: { days: 7 } }
              with:
                to: ${ "role:" + $settings.guards }
                question: ${ "End the lockdown of " + ($context.area // $site) + "?" }
                choices: [ approve, reject ]
                quorum: 2
          # Another flow may have ended this lockdown meanwhile, and the one in force may be a new one.
          - readLockdown:
              call: access.modes:1.0.0@default
              with: { site: '${ $site }' }
              output: { as: '{ choice: $input.choice, isOwn: any(.lockdowns[]; .instance == $workflow.id) }' }
          - unlockApproved:
              metadata: { spalla/milestone: { title: End of the lockdown, expect: { ended: true } } }
              if: .choice == "approve" and .isOwn
              call: access.endLockdown:1.0.0@default
              with: { site: '${ $site }', area: '${ $context.area }', extensions: '${ $context.extensions }' }
      export: { as: '$context + { request: {}, waitedFor: null }' }
  - isOver:
      switch:
        - ended: { when: .ended == true or .isOwn == false, then: end }
        - extendedMeanwhile: { when: .ended == false, then: readLockdown }
        - rejected: { then: changeEnd }
output:
  as: '{ site: $site, outcome: $context.outcome }'
