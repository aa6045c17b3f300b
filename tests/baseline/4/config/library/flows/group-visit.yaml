# A group of visitors. The host confirms the list once, and then each visitor has an invitation of their own, so that somebody who is late or
# refused delays no one else.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: group-visit
  version: '3.0.0'
  title: Visit of a group
  summary: The host confirms a list of visitors once, and each of them gets an invitation.
  metadata:
    spalla/scope: site
    spalla/register: group-visit
    spalla/singleton: ${ .group }
    spalla/input: { host: person }
    spalla/settings:
      properties:
        reception: { format: role, default: reception, title: Who decides if the host does not answer }
input:
  schema:
    document:
      type: object
      required: [ group, host, from, until, visitors ]
      properties:
        group: { type: string, minLength: 1, maxLength: 200, title: Name of the group }
        host: { type: string, minLength: 1, examples: [ host@example.com ], title: Host, description: The full name or the e-mail address. }
        site: { type: string, title: Building, description: Not needed if there is only one. }
        from: { type: string, format: date-time, title: From }
        until: { type: string, format: date-time, title: Until }
        visitors:
          type: array
          title: Visitors
          minItems: 1
          maxItems: 100
          items:
            type: object
            required: [ name ]
            properties:
              # An ID scanner can report this id as `visitId`.
              id: { type: string, minLength: 1, maxLength: 200, title: Reference }
              name: { type: string, minLength: 1, maxLength: 200, title: Name }
              email: { type: string, maxLength: 200, title: E-mail address }
              phone: { type: string, maxLength: 200, title: Mobile phone }
do:
  - askHost:
      metadata: { spalla/milestone: { title: Waits for the host, target: from } }
      call: human.approval
      with: { to: '${ "user:" + $entry.host }', question: 'Do you expect these visitors?', show: [ host, from, until, visitors ], due: PT4H, escalate: [ '${ "duty:" + $settings.reception }' ] }
  - decide: { switch: [ expected: { when: .choice == "approve", then: inviteAll } ] }
  - informReception: { call: notify.send, with: { to: '${ "role:" + $settings.reception }', template: group-refused, data: { group: '${ $entry.group }', text: '${ "Do not admit the group \($entry.group): the visit was not confirmed." }' } } }
  - refused: { set: { outcome: refused }, then: end }
  - inviteAll:
      metadata: { spalla/milestone: Invitations }
      for: { each: visitor, in: $entry.visitors }
      do:
        - findVisit:
            call: visit.find
            with: { site: '${ $site }', visit: { visitor: { name: '${ $visitor.name }', email: '${ $visitor.email }' }, host: { email: '${ $entry.host }' }, from: '${ $entry.from }', until: '${ $entry.until }' } }
        - invite:
            if: .other == null
            call: visit.invite
            with:
              site: ${ $site }
              visit:
                id: ${ $visitor.id }
                visitor: { name: '${ $visitor.name }', email: '${ $visitor.email }', phone: '${ $visitor.phone }', company: '${ $entry.group }' }
                host: { email: '${ $entry.host }' }
                from: ${ $entry.from }
                until: ${ $entry.until }
output:
  as: '{ group: $entry.group, outcome: (.outcome // "expected") }'
