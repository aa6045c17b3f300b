# Somebody takes material out of the building. A manager allows it, a guard compares it at the gate, and material that must come back is watched
# until it is there. Without `returnBy`, it does not come back. If something does not match, the material stays, and the person leaves.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: material-pass
  version: '2.1.0'
  title: Material leaves the building
  summary: A manager allows that material leaves the building, and a guard checks it at the gate.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .pass }
    spalla/singleton: ${ .pass }
    spalla/input: { pass: number, carrier: requester }
    spalla/settings:
      required: [ managers, guards, stores_staff ]
      properties:
        managers: { order: 1, format: role, default: operator, title: Role of the managers }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
        stores_staff: { order: 3, format: role, default: reception, title: Role of the staff of the stores }
input:
  schema:
    document:
      type: object
      required: [ pass, carrier, material ]
      properties:
        site: { type: string, minLength: 1, title: Building }
        pass: { type: string, minLength: 1, title: Number }
        carrier: { type: string, minLength: 1, examples: [ anna@example.com ], title: Who takes it out, description: The full name or the e-mail address. }
        material: { type: string, minLength: 1, title: Material, description: 'What, how many, and serial numbers.' }
        returnBy: { type: string, format: date-time, title: Back by, description: Leave it empty if the material does not come back. }
do:
  - remember:
      set: ${ . }
      export: { as: . }
  - allow:
      try:
        - askManager:
            metadata: { spalla/milestone: { title: Approval, expect: { choice: approve } } }
            call: human.approval
            timeout: { after: { days: 1 } }
            with:
              to: ${ "role:" + $settings.managers }
              question: ${ "May " + $context.carrier + " take this out of the building? " + $context.material }
              choices: [ approve, reject ]
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noAnswer:
              set: { choice: no answer }
  - decide:
      switch:
        - allowed: { when: .choice == "approve", then: gate }
        - refused: { then: refused }
  - refused:
      set: { outcome: refused }
      then: informCarrier
  - gate:
      try:
        - compare:
            metadata: { spalla/milestone: { title: Check at the gate, expect: { outcome: taken out }, next: Show the material to the guard when you leave. } }
            call: human.task
            timeout: { after: { days: 2 } }
            with:
              to: ${ "role:" + $settings.guards }
              title: ${ $context.carrier + " leaves with material. Check it against the pass. " + $context.material }
              form: { type: object, required: [ matches ], properties: { matches: { type: boolean, title: Material and person match the pass } } }
            output: { as: '{ outcome: (if .answers.matches then "taken out" else "kept at the gate" end) }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - notUsed:
              set: { outcome: not used }
      export: { as: '$context + { outcome: .outcome }' }
  - next:
      switch:
        - kept: { when: .outcome == "kept at the gate", then: fetchMaterial }
        - comesBack: { when: .outcome == "taken out" and $context.returnBy != null, then: outside }
        - done: { then: end }
  - fetchMaterial:
      call: human.task
      with:
        to: ${ "role:" + $settings.stores_staff }
        title: ${ "Fetch material that did not match the pass " + $context.pass + " from the gate, and find out whose it is." }
      then: end

  - outside:
      fork:
        compete: true
        branches:
          - returned:
              metadata: { spalla/milestone: { title: Return, expect: { outcome: returned }, next: Bring the material back to the stores. } }
              call: human.task
              with:
                to: ${ "role:" + $settings.stores_staff }
                title: ${ "Take back from " + $context.carrier + ". " + $context.material }
                form: { type: object, required: [ complete ], properties: { complete: { type: boolean, title: Everything is back and works } } }
              output: { as: '{ outcome: (if .answers.complete then "returned" else "incomplete" end) }' }
          - overdue:
              do:
                - untilDue:
                    wait: ${ "PT" + ([1, (($context.returnBy | fromdate) - $task.startedAt.epoch.seconds)] | max | floor | tostring) + "S" }
                - remind:
                    try:
                      - send:
                          call: notify.send
                          with:
                            to: ${ "user:" + $context.carrier }
                            template: material-due
                            data: '${ { pass: $context.pass, material: $context.material, text: ("Please bring this back. " + $context.material) } }'
                    catch:
                      do:
                        - noteNotSent:
                            call: audit.note
                            with: { subject: '${ $context.pass }', text: the reminder could not be sent }
                - oneWeek:
                    wait: { days: 7 }
                - late:
                    set: { outcome: overdue }
  - backOrNot:
      switch:
        - back: { when: .outcome == "returned", then: returned }
        - missing: { then: askWhatNow }
  - returned:
      set: { outcome: returned }
      export: { as: '$context + .' }
      then: end
  - askWhatNow:
      metadata: { spalla/milestone: { title: Decision about missing material, optional: true } }
      call: human.approval
      with:
        to: ${ "role:" + $settings.managers }
        question: '${ "Material of the pass " + $context.pass + " is " + .outcome + ". What now? " + $context.material }'
        choices: [ write it off, four more weeks ]
  - whatNow:
      switch:
        - longer: { when: .choice == "four more weeks", then: extend }
        - lost: { then: writeOff }
  - extend:
      set: { returnBy: '${ ($task.startedAt.epoch.seconds + 2419200) | todate }' }
      export: { as: '$context + .' }
      then: outside
  - writeOff:
      set: { outcome: written off }
      export: { as: '$context + .' }
      then: end

  - informCarrier:
      try:
        - send:
            call: notify.send
            with:
              to: ${ "user:" + $context.carrier }
              template: material-refused
              data: '${ { pass: $context.pass, text: ("You may not take this out of the building. " + $context.material) } }'
      catch:
        do:
          - noteNotSent:
              call: audit.note
              with: { subject: '${ $context.pass }', text: the carrier does not know that the pass is refused }
      output: { as: '{ outcome: "refused" }' }
output:
  as: '{ pass: $context.pass, outcome: ($context.outcome // .outcome) }'
