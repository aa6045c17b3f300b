# Ends the lockdown of a building, or that of one area: at once, or at a time. Other lockdowns stay in force. The flow that started the lockdown
# ends it, after the approvals that a policy requires. If that flow was cancelled, this one does so.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: end-lockdown
  version: '2.0.0'
  title: End a lockdown
  summary: Ends the lockdown of a building, at once or at a time.
  tags: { form: end-lockdown }
  metadata:
    spalla/scope: site
    spalla/permission: lockdown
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
        # UTC. Without it, the lockdown ends at once.
        until: { type: string, pattern: '^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$' }
        # Without it: the lockdown of the whole building.
        area: { type: string, minLength: 1 }
do:
  - record:
      metadata: { spalla/milestone: Record }
      call: audit.note:1.0.0@default
      with:
        subject: ${ .site }
        text: '${ "end of the lockdown requested" + (if .until == null then "" else " for " + .until end) + ": " + .reason }'
      output:
        as: $input
      export: { as: . }
  - announceForBuilding:
      metadata: { spalla/milestone: Request to end it }
      if: $context.area == null
      emit:
        event:
          with:
            type: spalla.site.lockdown-ended
            subject: ${ $context.site }
            data: '${ $context + { site: $site } }'
  - announceForArea:
      metadata: { spalla/milestone: Request to end it }
      if: $context.area != null
      emit:
        event:
          with:
            type: spalla.site.area-lockdown-ended
            subject: ${ $context.site }
            data: '${ $context + { site: $site } }'
  - findCancelled:
      call: access.modes:1.0.0@default
      with: { site: '${ $site }' }
      output: { as: '[ .lockdowns[] | select(.instance == null and $context.until == null and .area == $context.area) ][0]' }
      export: { as: '$context + { cancelled: . }' }
  - endCancelled:
      if: $context.cancelled != null
      try:
        - unlock:
            call: access.endLockdown:1.0.0@default
            with: { site: '${ $site }', area: '${ $context.cancelled.area }' }
      catch:
        errors: { with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/authorization } }
        do:
          - askGuards:
              metadata: { spalla/milestone: { title: Approval, optional: true } }
              call: human.approval:1.0.0@default
              timeout: { after: { days: 7 } }
              with:
                to: ${ "role:" + $settings.guards }
                question: ${ "End the lockdown of " + ($context.cancelled.area // $site) + "?" }
                choices: [ approve, reject ]
                quorum: 2
          # The lockdown in force may be a new one by now.
          - readLockdown:
              call: access.modes:1.0.0@default
              with: { site: '${ $site }' }
              output: { as: '{ choice: $input.choice, isSame: any(.lockdowns[]; . == $context.cancelled) }' }
          - unlockApproved:
              if: .choice == "approve" and .isSame
              call: access.endLockdown:1.0.0@default
              with: { site: '${ $site }', area: '${ $context.cancelled.area }', extensions: '${ $context.cancelled.extensions }' }
output:
  as: $context | del(.cancelled)
