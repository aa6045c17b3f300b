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
        area: { type: string, minLength: 1, examples: [ workshop ], title: Where }
        from: { type: string, format: date-time, title: From }
        until: { type: string, format: date-time, title: Until }
        supervisor: { type: string, minLength: 1, examples: [ max@example.com ], title: Who signs the permit, description: The full name or the e-mail address. }
        hotWork: { type: boolean, title: 'Hot work, such as welding' }
use:
  errors:
    refused: { type: https://spalla.dev/errors/permit-refused, status: 403, title: The permit was refused }
do:
  - prepare:
      try:
        - findPapers:
            call: entry.find-one
            with: { register: contractor-papers, where: { contractor: '${ $entry.contractor }' } }
        - checkPapers:
            switch:
              - valid:
                  when: ([.values.insuredUntil, .values.briefedUntil] | all(. != null and . >= $entry.until[0:10]))
                  then: signPermit
              - missing: { then: askForPapers }
        - askForPapers:
            metadata: { spalla/milestone: { title: Waits for papers, optional: true } }
            call: human.task
            timeout: { after: { days: 1 } }
            with:
              to: ${ "role:" + $settings.facility_staff }
              title: ${ "Insurance or safety briefing of " + $entry.contractor + " ends before the work. Ask for the certificate, and brief them." }
              show: [ until ]
              ask:
                - { name: insuredUntil, type: day, title: Insured until, required: true }
                - { name: briefedUntil, type: day, title: Briefing valid until, required: true }
        - keepPapers:
            call: entry.save-values
            with: { register: contractor-papers, values: '${ .answers + { contractor: $entry.contractor } }' }
            then: checkPapers
        - signPermit:
            fork:
              branches:
                - supervisor:
                    metadata: { spalla/milestone: { title: Waits for signatures, expect: { choice: approve } } }
                    call: human.approval
                    timeout: { after: { days: 1 } }
                    with:
                      to: ${ "user:" + $entry.supervisor }
                      question: ${ "Sign the work permit of " + $entry.contractor + "? " + $entry.work }
                      show: [ contractor, work, area, from, until, hotWork, supervisor ]
                      choices: [ approve, reject ]
                      data: '${ { area: $entry.area, from: $entry.from, until: $entry.until } }'
                - fireSafety:
                    do:
                      - byKind:
                          switch:
                            - hot: { when: $entry.hotWork == true, then: askFireChief }
                            - cold: { then: notNeeded }
                      - notNeeded:
                          set: { choice: approve }
                          then: exit
                      - askFireChief:
                          metadata: { spalla/milestone: { title: Waits for signatures, expect: { choice: approve } } }
                          call: human.approval
                          timeout: { after: { days: 1 } }
                          with:
                            to: ${ "role:" + $settings.fire_chiefs }
                            question: ${ "Sign the permit for hot work in " + $entry.area + "? " + $entry.work }
                            show: [ contractor, work, area, from, until, hotWork ]
                            notBy: ${ $entry.supervisor }
                            choices: [ approve, reject ]
        - stopIfRejected:
            if: any(.[]; .choice != "approve")
            raise: { error: refused }
        # A policy can refuse both, for example because a certificate of the person is missing.
        - issueQr:
            call: credential.issue
            with: { holder: '${ $entry.contractor }', validFrom: '${ $entry.from }', validUntil: '${ $entry.until }', claims: '${ { permit: $entry.permit } }' }
            export: { as: '$context + { credential: . }' }
        - giveAccess:
            call: access.grant
            with: { credential: '${ $context.credential.credentialId }', area: '${ $entry.area }' }
            output: { as: '{ ready: true }' }
      catch:
        as: problem
        do:
          - endAccess:
              call: resource.releaseAll
              with: { alsoRevokeCredentials: true }
          - informContractor:
              try:
                - send:
                    call: notify.send
                    with:
                      to: ${ $entry.phone }
                      template: permit-refused
                      data: '${ { permit: $entry.permit, reason: $problem.title, text: ("Your work permit " + $entry.permit + " was refused: " + $problem.title) } }'
              catch:
                do:
                  - noteNotSent:
                      call: audit.note
                      with: { subject: '${ $entry.permit }', text: the contractor does not know that the permit is refused }
          - notReady:
              set: { ready: false }
  - route:
      switch:
        - ready: { when: .ready, then: sendQr }
        - refused: { then: refused }
  - refused:
      set: { outcome: refused }
      export: { as: '$context + .' }
      then: close

  - sendQr:
      try:
        - send:
            call: notify.send
            with:
              to: ${ $entry.phone }
              template: permit-ready
              data: '${ { permit: $entry.permit, qr: $context.credential.token, link: $context.credential.link, text: "Your work permit is signed. This QR code opens the doors:" } }'
        # The mesh has no service for text messages.
        - sendByMail:
            if: .delivered == false
            call: notify.send
            with:
              to: ${ $entry.contractor }
              template: permit-ready
              data: '${ { permit: $entry.permit, link: $context.credential.link, text: "Your work permit is signed. This QR code opens the doors:" } }'
      catch:
        do:
          - print:
              try:
                - askReception:
                    call: human.task
                    timeout: { after: { hours: 2 } }
                    with:
                      to: ${ "role:" + $settings.reception }
                      title: ${ "Print the QR code " + $context.credential.credentialId + " for " + $entry.contractor }
              catch:
                do:
                  - notPrinted:
                      call: audit.note
                      with: { subject: '${ $entry.permit }', text: reception has not printed the QR code }
  - work:
      metadata: { spalla/milestone: { title: At work, target: until, expect: { outcome: finished } } }
      fork:
        compete: true
        branches:
          - finished:
              call: human.task
              with:
                to: ${ "user:" + $entry.supervisor }
                title: ${ "Confirm the end of the work, permit " + $entry.permit }
                checklist: [ work finished, place clean and safe, fire detectors switched on again ]
              output: { as: '{ outcome: "finished" }' }
          # After an evacuation, every work needs a new permit.
          - evacuated:
              listen:
                to:
                  one:
                    with:
                      type: spalla.site.evacuating
                      source: '${ startswith("/flows/spalla/evacuation/") }'
                      data: '${ $site == null or .buildings == null or any(.buildings[]; . == $site) }'
              output: { as: '{ outcome: "stopped by an evacuation" }' }
          - watched:
              do:
                - untilStart: { call: entry.wait-until, with: { until: from } }
                - rounds:
                    if: $entry.hotWork == true
                    call: human.task
                    with:
                      to: ${ "duty:" + $settings.guards }
                      title: ${ "Fire watch in " + $entry.area + ". Look for smoke and embers." }
                      every: PT30M
                      until: ${ $entry.until }
                      escalateAfter: PT5M
                      escalate: [ '${ "duty:" + $settings.fire_chiefs }' ]
                # The other branches end the work.
                - untilOver: { call: entry.wait-until, with: { until: until, plus: P1D } }
                - over:
                    set: { outcome: overdue }
          - overdue:
              do:
                - untilEnd: { call: entry.wait-until, with: { until: until } }
                - goThere:
                    try:
                      - stopWork:
                          call: human.task
                          timeout: { after: { hours: 2 } }
                          with:
                            to: ${ "role:" + $settings.guards }
                            title: ${ "The permit " + $entry.permit + " has ended. See that the work in " + $entry.area + " has stopped, and escort " + $entry.contractor + " to the exit." }
                    catch:
                      do:
                        - noteNoGuard:
                            call: audit.note
                            with: { subject: '${ $entry.permit }', text: no guard confirmed that the work has stopped }
                    output: { as: '{ outcome: "overdue" }' }
      export: { as: '$context + { outcome: .outcome }' }
  - endAccess:
      call: credential.revoke
      with: { credential: '${ $context.credential.credentialId }' }
  - fireWatch:
      switch:
        - hot: { when: $entry.hotWork == true, then: anHour }
        - cold: { then: close }
  - anHour:
      metadata: { spalla/milestone: { title: Fire watch, optional: true } }
      wait: { hours: 1 }
  - lookForSmoke:
      try:
        - guard:
            metadata: { spalla/milestone: { title: Fire watch, optional: true } }
            call: human.task
            timeout: { after: { minutes: 30 } }
            with:
              to: ${ "role:" + $settings.guards }
              title: ${ "Hot work ended an hour ago in " + $entry.area + ". Look for smoke and embers, also behind walls." }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - fireChief:
              metadata: { spalla/milestone: { title: Fire watch, optional: true } }
              call: human.task
              with:
                to: ${ "role:" + $settings.fire_chiefs }
                title: ${ "No guard has checked the place of the hot work in " + $entry.area + ". Look for smoke and embers." }
  - close:
      call: entry.save-values
      with: { values: { outcome: '${ $context.outcome }' } }
output:
  as: '{ permit: $entry.permit, outcome: $entry.outcome }'
