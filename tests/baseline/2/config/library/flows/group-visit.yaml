# A group of visitors. The host confirms the list once, and then each visitor has a flow of their own (`group-visitor`), so that somebody who is
# late, refused or lost delays no one else. `from` and `until` are RFC 3339 times.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: group-visit
  version: '1.0.0'
  title: Visit of a group
  metadata:
    spalla/business-key: ${ .group }
    spalla/singleton: ${ .group }
input:
  schema:
    document:
      type: object
      required: [ group, host, from, until, visitors ]
      properties:
        group: { type: string, minLength: 1 }
        host: { type: string, minLength: 1, examples: [ anna@example.com ] }
        from: { type: string, format: date-time }
        until: { type: string, format: date-time }
        visitors:
          type: array
          minItems: 1
          maxItems: 100
          items:
            type: object
            required: [ id, name, phone ]
            properties:
              # The ID scanner reports this id as `visitId`.
              id: { type: string, minLength: 1 }
              name: { type: string, minLength: 1 }
              phone: { type: string, minLength: 1 }
do:
  - remember:
      set: ${ . }
      export: { as: . }
  - confirm:
      try:
        - askHost:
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
                    call: human.approval
                    timeout: { after: { hours: 4 } }
                    with:
                      to: 'role:reception'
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
              to: 'role:reception'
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
      for: { each: visitor, in: $context.visitors }
      do:
        - expectOne:
            run:
              await: false
              workflow:
                namespace: spalla
                name: group-visitor
                version: latest
                input:
                  visitor: ${ $visitor }
                  group: ${ $context.group }
                  host: ${ $context.host }
                  from: ${ $context.from }
                  until: ${ $context.until }
output:
  as: '{ group: $context.group, outcome: (.outcome // "expected") }'
