# A group of visitors. The host confirms the list once, and then each visitor has an invitation of their own, so that somebody who is late or
# refused delays no one else. `from` and `until` are RFC 3339 times.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: group-visit
  version: '2.0.0'
  title: Visit of a group
  summary: The host confirms a list of visitors once, and each of them gets an invitation.
  metadata:
    spalla/business-key: ${ .group }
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
        group: { type: string, minLength: 1, title: Name of the group }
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
  - remember:
      set: ${ . }
      export: { as: . }
  - confirm:
      try:
        - askHost:
            metadata: { spalla/milestone: Confirmation }
            call: human.approval
            timeout: { after: { hours: 4 } }
            with:
              to: ${ "user:" + $context.host }
              question: '${ "Do you expect these " + ($context.visitors | length | tostring) + " visitors of " + $context.group + "?" }'
              choices: [ approve, reject ]
              data: '${ { from: $context.from, until: $context.until, visitors: [ $context.visitors[].name ] } }'
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - askReception:
              try:
                - ask:
                    metadata: { spalla/milestone: Confirmation }
                    call: human.approval
                    timeout: { after: { hours: 4 } }
                    with:
                      to: ${ "role:" + $settings.reception }
                      question: ${ "The host does not answer. Expect the group " + $context.group + "?" }
                      choices: [ approve, reject ]
              catch:
                errors:
                  with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
                do:
                  - noAnswer:
                      set: { choice: no answer }
  - decide:
      switch:
        - expected: { when: .choice == "approve", then: expectEveryone }
        - refused: { then: informReception }
  - informReception:
      try:
        - send:
            call: notify.send
            with:
              to: ${ "role:" + $settings.reception }
              template: group-refused
              data: '${ { group: $context.group, text: ("Do not admit the group " + $context.group + ": the visit was not confirmed.") } }'
      catch:
        do:
          - noteNotSent:
              call: audit.note
              with: { subject: '${ $context.group }', text: reception could not be notified that the group is refused }
  - refused:
      set: { outcome: refused }
      then: end
  - expectEveryone:
      metadata: { spalla/milestone: Invitations }
      for: { each: visitor, in: $context.visitors }
      do:
        - expectOne:
            try:
              - invite:
                  call: visit.invite
                  with:
                    site: ${ $site }
                    visit: '${ { id: $visitor.id, visitor: ($visitor | { name, email, phone, company: $context.group[:200] }), host: { email: $context.host }, from: $context.from, until: $context.until } }'
            catch:
              errors: { with: { type: https://spalla.dev/errors/conflict } }
              do:
                - noteTwice: { call: audit.note, with: { subject: '${ $context.group }', text: a visitor of the group was already invited } }
output:
  as: '{ group: $context.group, outcome: (.outcome // "expected") }'
