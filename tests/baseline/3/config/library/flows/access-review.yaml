# The owner of each area reviews who has access to it, 100 people at a time. Those whom the owner removes leave the groups that give only this
# area. If a rule admits them in another way, the operators are asked to change that.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: access-review
  version: '1.0.0'
  title: Access review
  summary: Every three months, the owner of each area decides who keeps access to it.
  metadata:
    spalla/singleton: '"review"'
    spalla/settings:
      required: [ areas, operators ]
      properties:
        areas: { order: 1, type: array, uniqueItems: true, items: { format: area }, title: Areas to review }
        operators:
          { order: 2, format: role, default: operator, title: Role of the operators,
            description: 'They change rules, and review areas that have no owner or whose owner does not answer.' }
schedule:
  cron: '0 8 1 1,4,7,10 *'
do:
  - plan:
      set: { areas: '${ $settings.areas }', after: null, reviewed: 0, toRemove: 0 }
      export: { as: . }
  - anyArea:
      switch:
        - complete: { when: '($context.areas | length) == 0', then: end }
  - findHolders:
      metadata: { spalla/milestone: List of people }
      call: access.holders
      with: { area: '${ $context.areas[0] }', after: '${ $context.after }' }
      export: { as: '$context + { holders, next, reviewer: (.ownerRole // $settings.operators), remove: [], asked: 0 }' }
  - anyHolder:
      switch:
        - none: { when: '($context.holders | length) == 0', then: advance }
  - findUse:
      try:
        - findLastUse:
            call: access.lastUse
            with: { area: '${ $context.areas[0] }', people: '${ [ $context.holders[].person ] }' }
      catch: { do: [ notKnown: { set: { times: null } } ] }
      export:
        as: >-
          .times as $times | $context + { choices: [ $context.holders[] | { const: .person, title: (.name + " (" + .person + ")" +
            (if $times == null then "" elif $times[.person] == null then ", no entry on record in the last 100 days"
             else ", last entry on " + $times[.person][:10] end)) } ] }
  - review:
      try:
        - askOwner:
            metadata: { spalla/milestone: Review }
            call: human.task
            timeout: { after: { days: 14 } }
            with:
              to: ${ "role:" + $context.reviewer }
              title: ${ "Review who has access to " + $context.areas[0] }
              form: >-
                ${ { type: "object",
                     properties: { remove: { type: "array", title: "Who no longer needs access", items: { oneOf: $context.choices } } } } }
            output: { as: '{ by, remove: (.answers.remove // []) }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noAnswer:
              set: { by: null, remove: [], reviewer: '${ $settings.operators }' }
      export: { as: '$context + . + { asked: ($context.asked + 1) }' }
  - answered:
      switch:
        - answered: { when: $context.by != null, then: record }
        - askOperators: { when: $context.asked < 2, then: review }
  - reportNoReview:
      call: human.task
      with:
        to: ${ "role:" + $settings.operators }
        title: ${ "No one has reviewed who has access to " + $context.areas[0] + ". Everybody keeps it; start the review again." }
      export: { as: '$context + { holders: [] }' }
      then: advance
  - record:
      call: audit.note
      with:
        subject: ${ $context.areas[0] }
        text: '${ "access reviewed: " + ($context.holders | length | tostring) + " people, " + ($context.remove | length | tostring) + " to remove" }'
        data: '${ { by: $context.by, people: [ $context.holders[].person ], remove: $context.remove } }'
  - leaveGroups:
      metadata: { spalla/milestone: Removal of access }
      for:
        each: member
        in: '${ [ $context.holders[] | select(.person | IN($context.remove[])) | { person, group: .groups[] } ] }'
      do:
        - leaveGroup:
            call: access.removeMember
            with: { group: '${ $member.group }', person: '${ $member.person }' }
  - findRemaining:
      call: access.holders
      with: { area: '${ $context.areas[0] }', after: '${ $context.after }' }
      output: { as: '{ remaining: [ .holders[] | select(.person | IN($context.remove[])) ] }' }
  - allRemoved:
      switch:
        - complete: { when: '(.remaining | length) == 0', then: advance }
  - changeRules:
      metadata: { spalla/milestone: { title: Change of rules, optional: true } }
      call: human.task
      with:
        to: ${ "role:" + $settings.operators }
        title: ${ "Remove access to " + $context.areas[0] + ", as its review has decided" }
        checklist: '${ [ .remaining[] | .name + " (" + .person + "), admitted by: " + (.rules + .groups | join(", ")) ] }'
  - advance:
      set: >-
        ${ { areas: (if $context.next == null then $context.areas[1:] else $context.areas end), after: $context.next,
             reviewed: ($context.reviewed + ($context.holders | length)), toRemove: ($context.toRemove + ($context.remove | length)) } }
      export: { as: . }
      then: anyArea
output:
  as: '{ reviewed: $context.reviewed, toRemove: $context.toRemove }'
