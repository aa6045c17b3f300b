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
      metadata: { spalla/milestone: { title: Waits for approval, target: P1D } }
      call: human.approval
      with:
        to: ${ "role:" + $settings.managers }
        question: ${ "May \($entry.carrier) take this out of the building? \($entry.material)" }
        show: [ material, carrier, recipient, returnBy ]
  - refused: { if: .choice != "approve", call: entry.save-values, with: { values: { outcome: refused } }, then: end }
  - gate:
      metadata: { spalla/milestone: { title: Waits at the gate, target: P2D, next: Show the material to the guard when you leave. } }
      call: human.task
      with:
        to: ${ "role:" + $settings.guards }
        title: ${ "\($entry.carrier) leaves with material. Check it against the pass. \($entry.material)" }
        ask: [ matches ]
  - kept:
      if: $entry.matches != true
      do:
        - fetchMaterial:
            call: human.task
            with:
              to: ${ "role:" + $settings.stores_staff }
              title: ${ "Fetch material that did not match the pass \($entry.pass) from the gate, and find out whose it is." }
        - keptAtGate: { call: entry.save-values, with: { values: { outcome: kept at the gate } }, then: end }
  - forGood: { if: $entry.returnBy == null, call: entry.save-values, with: { values: { outcome: taken out } }, then: end }
  - takenOut: { call: entry.save-values, with: { values: { outstanding: '${ $entry.material }' } } }
  - outside:
      metadata: { spalla/milestone: { title: Out, target: returnBy, next: Bring the material back to the stores. } }
      fork:
        compete: true
        branches:
          - takeBack:
              call: human.task
              with:
                to: ${ "role:" + $settings.stores_staff }
                title: ${ "Take back from \($entry.carrier). \($entry.outstanding)" }
                show: [ pass, recipient, returnBy ]
                ask: [ complete, outstanding ]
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
                            data: { text: '${ "Please bring this back. " + $entry.outstanding }' }
                    catch:
                      do:
                        - notSent: { call: audit.note, with: { subject: '${ $entry.pass }', text: the reminder could not be sent } }
                - oneWeek: { call: entry.wait-until, with: { until: returnBy, plus: P7D } }
  - backOrNot:
      switch:
        - back: { when: $entry.complete == true, then: returned }
        - partly: { when: .done == true, then: outside }
  - askWhatNow:
      metadata: { spalla/milestone: { title: Missing, target: P7D, optional: true } }
      call: human.approval
      with:
        to: ${ "role:" + $settings.managers }
        question: ${ "Material of the pass \($entry.pass) is overdue. What now? \($entry.outstanding)" }
        show: [ carrier, recipient ]
        ask: [ returnBy ]
        choices: [ write it off, wait until the new date ]
  - whatNow:
      switch:
        - longer: { when: .choice == "wait until the new date", then: outside }
  - lost: { call: entry.save-values, with: { values: { outcome: written off } }, then: end }
  - returned: { call: entry.save-values, with: { values: { outcome: returned, outstanding: null } } }
output:
  as: '$entry | { pass, outcome }'
