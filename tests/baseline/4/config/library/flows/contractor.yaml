# A contractor works in the building: insurance and safety briefing are valid, a work permit is signed, and access ends with the work. For hot
# work, such as welding, a fire chief signs too, and guards keep a fire watch. The register `contractor-papers` has the papers.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: contractor
  version: '3.0.0'
  title: Contractor with a work permit
  summary: A contractor gets access for the time of a signed work permit.
  metadata:
    spalla/scope: site
    spalla/register: work-permit
    spalla/singleton: ${ .permit }
    spalla/input: { permit: number, supervisor: approver, area: area }
    spalla/settings:
      required: [ facility_staff, fire_chiefs, reception, guards ]
      properties:
        facility_staff: { order: 1, format: role, default: engineer, title: Role of the facility staff }
        fire_chiefs: { order: 2, format: role, default: guard, title: Role of the fire chiefs }
        reception: { order: 3, format: role, default: reception, title: Role of the reception }
        guards: { order: 4, format: role, default: guard, title: Role of the guards }
input:
  schema:
    document:
      type: object
      required: [ permit, contractor, phone, work, area, from, until, supervisor ]
      properties:
        site: { type: string, minLength: 1, title: Building }
        permit: { type: string, minLength: 1, title: Number }
        contractor: { type: string, minLength: 1, examples: [ carl@contractor.example ], title: E-mail address of the contractor }
        phone: { type: string, minLength: 1, title: Mobile phone of the contractor, description: 'The QR code for the doors is sent there, or else by e-mail.' }
        work: { type: string, minLength: 1, title: Work to be done }
        area: { type: string, minLength: 1, examples: [ main-entrance ], title: Where }
        from: { type: string, format: date-time, title: From }
        until: { type: string, format: date-time, title: Until }
        supervisor: { type: string, minLength: 1, examples: [ max@example.com ], title: Who signs the permit, description: The full name or the e-mail address. }
        hotWork: { type: boolean, title: 'Hot work, such as welding' }
do:
  # One step, so that papers and signatures are both checked again when the owner corrects what was signed.
  - prepare:
      do:
        - findPapers:
            call: entry.find-one
            with: { register: contractor-papers, where: { contractor: '${ $entry.contractor }' } }
        - checkPapers:
            switch:
              - valid: { when: '[ .values.insuredUntil, .values.briefedUntil ] | all(. != null and . >= $entry.until[0:10])', then: signPermit }
        - askForPapers:
            metadata: { spalla/milestone: { title: Waits for papers, target: P1D, optional: true } }
            call: human.task
            with:
              to: ${ "role:" + $settings.facility_staff }
              title: ${ "Insurance or safety briefing of \($entry.contractor) ends before the work. Ask for the certificate, and brief them." }
              show: [ until ]
              ask:
                - { name: insuredUntil, type: day, title: Insured until, required: true }
                - { name: briefedUntil, type: day, title: Briefing valid until, required: true }
        - keepPapers:
            call: entry.save-values
            with:
              register: contractor-papers
              values: { contractor: '${ $entry.contractor }', insuredUntil: '${ .answers.insuredUntil }', briefedUntil: '${ .answers.briefedUntil }' }
            then: checkPapers
        # A refusal ends the flow without waiting for the other answer.
        - signPermit:
            metadata: { spalla/milestone: { title: Waits for signatures, target: P1D } }
            fork:
              branches:
                - bySupervisor:
                    do:
                      - supervisor:
                          call: human.approval
                          with:
                            to: ${ "user:" + $entry.supervisor }
                            question: ${ "Sign the work permit of \($entry.contractor)? \($entry.work)" }
                            show: [ contractor, work, area, from, until, hotWork, supervisor ]
                            data: { area: '${ $entry.area }', from: '${ $entry.from }', until: '${ $entry.until }' }
                      - refused: &refused
                          if: .choice != "approve"
                          do:
                            - informContractor:
                                try:
                                  - send:
                                      call: notify.send
                                      with:
                                        to: ${ $entry.phone }
                                        template: permit-refused
                                        data: { text: '${ "Your work permit \($entry.permit) was refused." }' }
                                catch:
                                  do:
                                    - notSent: { call: audit.note, with: { subject: '${ $entry.permit }', text: the refusal could not be sent } }
                            - keepRefusal: { call: entry.save-values, with: { values: { outcome: refused } }, then: end }
                - byFireChief:
                    if: $entry.hotWork == true
                    do:
                      - askFireChief:
                          call: human.approval
                          with:
                            to: ${ "role:" + $settings.fire_chiefs }
                            question: ${ "Sign the permit for hot work in \($entry.area)? \($entry.work)" }
                            show: [ contractor, work, area, from, until, hotWork ]
                            notBy: ${ $entry.supervisor }
                      - refused: *refused
  # A policy can refuse both, for example because a certificate of the person is missing. The owner then gets the reason.
  - issuePass:
      call: credential.issue
      with: { holder: '${ $entry.contractor }', validFrom: '${ $entry.from }', validUntil: '${ $entry.until }', claims: { permit: '${ $entry.permit }' } }
      export: { as: '$context + { pass: . }' }
  - giveAccess: { call: access.grant, with: { credential: '${ $context.pass.credentialId }', area: '${ $entry.area }' } }
  - work:
      metadata: { spalla/milestone: { title: At work, target: until } }
      fork:
        compete: true
        branches:
          - ends:
              do:
                - finished:
                    call: human.task
                    with:
                      to: ${ "user:" + $entry.supervisor }
                      title: ${ "Confirm the end of the work, permit " + $entry.permit }
                      checklist: [ work finished, place clean and safe, fire detectors switched on again ]
                - keepFinished: { call: entry.save-values, with: { values: { outcome: finished } } }
          # After an evacuation, every work needs a new permit.
          - isStopped:
              do:
                - evacuated:
                    listen:
                      to:
                        any:
                          - with:
                              type: spalla.site.emergency-started
                              source: '${ startswith("/sites/") }'
                              data: '${ .isFire and ($site == null or .site == $site) }'
                          - with:
                              type: spalla.site.evacuating
                              source: '${ startswith("/flows/spalla/evacuation/") }'
                              data: '${ $site == null or .buildings == null or any(.buildings[]; . == $site) }'
                - keepStopped: { call: entry.save-values, with: { values: { outcome: stopped by an evacuation } } }
          - isOverdue:
              do:
                - untilEnd: { call: entry.wait-until, with: { until: until } }
                - stopWork:
                    call: human.task
                    with:
                      to: ${ "duty:" + $settings.guards }
                      title: ${ "The permit \($entry.permit) has ended. See that the work in \($entry.area) has stopped, and escort \($entry.contractor) to the exit." }
                      due: PT30M
                      escalate: [ '${ "duty:" + $settings.fire_chiefs }' ]
                - keepOverdue: &overdue { call: entry.save-values, with: { values: { outcome: overdue } } }
          - meanwhile:
              do:
                - sideBySide:
                    fork:
                      branches:
                        - sendPass:
                            try:
                              - byPhone:
                                  call: notify.send
                                  with:
                                    to: ${ $entry.phone }
                                    template: permit-ready
                                    data: &pass { qr: '${ $context.pass.token }', link: '${ $context.pass.link }', text: 'Your work permit is signed. This QR code opens the doors:' }
                              - arrived: &arrived { switch: [ delivered: { when: .delivered != false, then: exit } ] }
                              - byMail: { call: notify.send, with: { to: '${ $entry.contractor }', template: permit-ready, data: *pass } }
                              - arrivedByMail: *arrived
                              - print:
                                  call: human.task
                                  with: &print
                                    to: ${ "role:" + $settings.reception }
                                    title: ${ "Print the QR code \($context.pass.credentialId) for \($entry.contractor)" }
                            catch:
                              do:
                                - printInstead: { call: human.task, with: *print }
                        - fireWatch:
                            if: $entry.hotWork == true
                            do:
                              - untilStart: { call: entry.wait-until, with: { until: from } }
                              - rounds:
                                  call: human.task
                                  with:
                                    to: ${ "duty:" + $settings.guards }
                                    title: ${ "Fire watch in \($entry.area). Look for smoke and embers." }
                                    every: PT30M
                                    until: ${ $entry.until }
                                    escalateAfter: PT5M
                                    escalate: [ '${ "duty:" + $settings.fire_chiefs }' ]
                # The other branches end the work.
                - untilOver: { call: entry.wait-until, with: { until: until, plus: P1D } }
                - keepOver: *overdue
  - endAccess: { call: credential.revoke, with: { credential: '${ $context.pass.credentialId }' } }
  - anHour: { if: $entry.hotWork == true, metadata: { spalla/milestone: { title: Fire watch, optional: true } }, wait: { hours: 1 } }
  - lookForSmoke:
      if: $entry.hotWork == true
      call: human.task
      with:
        to: ${ "duty:" + $settings.guards }
        title: ${ "Hot work ended an hour ago in \($entry.area). Look for smoke and embers, also behind walls." }
        due: PT30M
        escalate: [ '${ "duty:" + $settings.fire_chiefs }' ]
output:
  as: '$entry | { permit, outcome }'
