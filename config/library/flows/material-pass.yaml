# Somebody takes material out of the building. A manager allows it, a guard compares it at the gate, and material that must come back is watched
# until it is there. Without `returnBy`, it does not come back. If something does not match, the material stays, and the person leaves.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: material-pass
  version: '3.0.0'
  title: Material leaves the building
  summary: A manager allows that material leaves the building, and a guard checks it at the gate.
  metadata:
    spalla/scope: site
    spalla/register: material-pass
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
        recipient: { type: string, title: Where it goes }
        returnBy: { type: string, format: date-time, title: Back by, description: Leave it empty if the material does not come back. }
do:
  - allow:
      try:
        - askManager:
            metadata: { spalla/milestone: { title: Waits for approval, expect: { choice: approve } } }
            call: human.approval
            timeout: { after: { days: 1 } }
            with:
              to: ${ "role:" + $settings.managers }
              question: ${ "May " + $entry.carrier + " take this out of the building? " + $entry.material }
              show: [ material, carrier, recipient, returnBy ]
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
            metadata: { spalla/milestone: { title: Waits at the gate, expect: { outcome: taken out }, next: Show the material to the guard when you leave. } }
            call: human.task
            timeout: { after: { days: 2 } }
            with:
              to: ${ "role:" + $settings.guards }
              title: ${ $entry.carrier + " leaves with material. Check it against the pass. " + $entry.material }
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
        - comesBack: { when: .outcome == "taken out" and $entry.returnBy != null, then: outside }
        - done: { then: close }
  - fetchMaterial:
      call: human.task
      with:
        to: ${ "role:" + $settings.stores_staff }
        title: ${ "Fetch material that did not match the pass " + $entry.pass + " from the gate, and find out whose it is." }
      then: close

  - outside:
      fork:
        compete: true
        branches:
          - takeBack:
              metadata: { spalla/milestone: { title: Out, target: returnBy, next: Bring the material back to the stores. } }
              call: human.task
              with:
                to: ${ "role:" + $settings.stores_staff }
                title: ${ "Take back from " + $entry.carrier + ". " + ($entry.outstanding // $entry.material) }
                show: [ pass, recipient, returnBy ]
                form:
                  type: object
                  required: [ complete ]
                  properties:
                    complete: { type: boolean, title: Everything is back and works }
                    outstanding: { type: string, title: Still out, description: If the rest comes back later. }
              output: { as: '{ outcome: (if .answers.complete then "returned" elif .answers.outstanding then "partly back" else "incomplete" end) }' }
          - overdue:
              do:
                - untilDue: { call: entry.wait-until, with: { until: returnBy } }
                - remind:
                    try:
                      - send:
                          call: notify.send
                          with:
                            to: ${ "user:" + $entry.carrier }
                            template: material-due
                            data: '${ { pass: $entry.pass, material: $entry.material, text: ("Please bring this back. " + ($entry.outstanding // $entry.material)) } }'
                    catch:
                      do:
                        - noteNotSent:
                            call: audit.note
                            with: { subject: '${ $entry.pass }', text: the reminder could not be sent }
                - oneWeek: { call: entry.wait-until, with: { until: returnBy, plus: P7D } }
                - late:
                    set: { outcome: overdue }
  - backOrNot:
      switch:
        - back: { when: .outcome == "returned", then: returned }
        - partly: { when: .outcome == "partly back", then: outside }
        - missing: { then: askWhatNow }
  - returned:
      call: entry.save-values
      with: { values: { outstanding: null } }
      export: { as: '{ outcome: "returned" }' }
      then: close
  - askWhatNow:
      metadata: { spalla/milestone: { title: Missing, optional: true } }
      call: human.approval
      with:
        to: ${ "role:" + $settings.managers }
        question: '${ "Material of the pass " + $entry.pass + " is " + .outcome + ". What now? " + ($entry.outstanding // $entry.material) }'
        show: [ carrier, recipient ]
        choices: [ write it off, four more weeks ]
      export: { as: '{ outcome: "written off" }' }
  - whatNow:
      switch:
        - longer: { when: .choice == "four more weeks", then: extend }
        - lost: { then: close }
  - extend:
      call: entry.save-values
      with: { values: { returnBy: '${ ($task.startedAt.epoch.seconds + 2419200) | todate }' } }
      then: outside

  - informCarrier:
      try:
        - send:
            call: notify.send
            with:
              to: ${ "user:" + $entry.carrier }
              template: material-refused
              data: '${ { pass: $entry.pass, text: ("You may not take this out of the building. " + $entry.material) } }'
      catch:
        do:
          - noteNotSent:
              call: audit.note
              with: { subject: '${ $entry.pass }', text: the carrier does not know that the pass is refused }
      export: { as: '{ outcome: "refused" }' }
  - close:
      call: entry.save-values
      with: { values: { outcome: '${ $context.outcome }' } }
output:
  as: '{ pass: $entry.pass, outcome: $entry.outcome }'
