# The owner of each area reviews who has access to it. Each list of up to 100 people has a run of its own, so all owners are asked at once.
# Those whom the owner removes leave the groups that give only this area. If a rule admits them in another way, the operators change that.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: access-review
  version: '2.0.1'
  title: Access review
  summary: Every three months, the owner of each area decides who keeps access to it.
  metadata:
    spalla/business-key: ${ .list.area }
    spalla/singleton: ${ .list }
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
  - allAreas:
      if: .list == null
      for: { each: area, in: $settings.areas }
      do:
        - startReview:
            try:
              - start: { run: { await: false, workflow: { namespace: spalla, name: access-review, version: latest, input: { list: { area: '${ $area }', after: '${ $context.next }' } } } } }
            catch:
              errors: { with: { type: https://spalla.dev/errors/conflict } }
              do:
                - noteOpen: { call: audit.note, with: { subject: '${ $area }', text: the previous review is still open } }
        - findNext: { call: access.holders, with: { area: '${ $area }', after: '${ $context.next }' }, export: { as: '{ next }' } }
        - hasMore: { switch: [ more: { when: .next != null, then: startReview } ] }
      then: end
  - findHolders: { call: access.holders, with: { area: '${ .list.area }', after: '${ .list.after }' }, export: { as: $input.list + . }, metadata: { spalla/milestone: List of people } }
  - anyHolder: { switch: [ none: { when: '$context.holders == []', then: end } ] }
  - findLastUse: { call: access.lastUse, with: { area: '${ $context.area }', people: '${ [ $context.holders[].person ] }' } }
  - review:
      metadata: { spalla/milestone: Review }
      call: human.task
      with:
        to: ${ "role:" + ($context.ownerRole // $settings.operators) }
        title: ${ "Review who has access to " + $context.area }
        form: >-
          ${ .times as $times | [ $context.holders[] | { const: .person, title: ("\(.name) (\(.person)), " + if $times[.person] == null
               then "no entry on record in the last 100 days"
               else "last entry on " + ($times[.person][:10] + "T00:00:00Z" | fromdateiso8601 | strftime("%d %b %Y")) end) } ]
             | { type: "object", properties: { remove: { type: "array", title: "Who no longer needs access", items: { oneOf: . } } } } }
        due: P14D
        escalate: [ '${ "role:" + $settings.operators }' ]
      export: { as: '$context + { by, remove: (.answers.remove // []) }' }
  - record:
      call: audit.note
      with:
        subject: ${ $context.area }
        text: '${ "access reviewed: \($context.holders | length) people, \($context.remove | length) to remove" }'
        data: '${ $context | { by, people: [ .holders[].person ], remove } }'
  - leaveGroups:
      metadata: { spalla/milestone: Removal of access }
      for: { each: member, in: '[ $context.holders[] | select(.person | IN($context.remove[])) | { person, group: .groups[] } ]' }
      do:
        - leaveGroup: { call: access.removeMember, with: { group: '${ $member.group }', person: '${ $member.person }' } }
  - findRemaining:
      call: access.holders
      with: { area: '${ $context.area }', after: '${ $context.after }' }
      output: { as: '{ remaining: [ .holders[] | select(.person | IN($context.remove[])) | "\(.name) (\(.person)), admitted by: " + (.rules + .groups | join(", ")) ] }' }
  - changeRules:
      if: .remaining != []
      metadata: { spalla/milestone: { title: Change of rules, optional: true } }
      call: human.task
      with: { to: '${ "role:" + $settings.operators }', title: '${ "Remove access to \($context.area), as its review has decided" }', checklist: '${ .remaining }', due: P7D }
output:
  as: '{ reviewed: ($context.holders | length), toRemove: ($context.remove | length) }'
