# A contractor works in the building: insurance and safety briefing are valid, a work permit is signed, and access ends with the work. For hot
# work, such as welding, a fire chief signs too, and guards check the place afterwards. The workbook `contractors` has the columns contractor,
# insuredUntil and briefedUntil. `from` and `until` are RFC 3339 times.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: contractor
  version: '2.1.0'
  title: Contractor with a work permit
  summary: A contractor gets access for the time of a signed work permit.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .permit }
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
  - remember:
      set: ${ . }
      export: { as: . }
  - prepare:
      try:
        - findPapers:
            try:
              - inWorkbook:
                  call: sheet.findRow
                  with:
                    workbook: contractors
                    where: '${ { contractor: $context.contractor } }'
                    columns: [ insuredUntil, briefedUntil ]
            catch:
              do:
                - noWorkbook:
                    set: { insuredUntil: '', briefedUntil: '' }
        - checkPapers:
            switch:
              - valid:
                  when: ([.insuredUntil, .briefedUntil] | map((. // "" | tostring)[0:10] >= $context.until[0:10]) | all)
                  then: signPermit
              - missing: { then: askForPapers }
        - askForPapers:
            metadata: { spalla/milestone: { title: Insurance and briefing, optional: true } }
            call: human.task
            timeout: { after: { days: 1 } }
            with:
              to: ${ "role:" + $settings.facility_staff }
              title: ${ "Insurance or safety briefing of " + $context.contractor + " ends before the work. Ask for the certificate, and brief them." }
              form:
                type: object
                required: [ insuredUntil, briefedUntil ]
                properties:
                  insuredUntil: { type: string, title: Insured until, examples: [ '2027-12-31' ] }
                  briefedUntil: { type: string, title: Briefing valid until, examples: [ '2027-12-31' ] }
            output: { as: .answers }
            then: checkPapers
        - signPermit:
            fork:
              branches:
                - supervisor:
                    metadata: { spalla/milestone: { title: Work permit, expect: { choice: approve } } }
                    call: human.approval
                    timeout: { after: { days: 1 } }
                    with:
                      to: ${ "user:" + $context.supervisor }
                      question: ${ "Sign the work permit of " + $context.contractor + "? " + $context.work }
                      choices: [ approve, reject ]
                      data: '${ { area: $context.area, from: $context.from, until: $context.until } }'
                - fireSafety:
                    do:
                      - byKind:
                          switch:
                            - hot: { when: $context.hotWork == true, then: askFireChief }
                            - cold: { then: notNeeded }
                      - notNeeded:
                          set: { choice: approve }
                          then: exit
                      - askFireChief:
                          metadata: { spalla/milestone: { title: Permit for hot work, optional: true, expect: { choice: approve } } }
                          call: human.approval
                          timeout: { after: { days: 1 } }
                          with:
                            to: ${ "role:" + $settings.fire_chiefs }
                            question: ${ "Sign the permit for hot work in " + $context.area + "? " + $context.work }
                            choices: [ approve, reject ]
        - stopIfRejected:
            if: any(.[]; .choice != "approve")
            raise: { error: refused }
        # A policy can refuse both, for example because a certificate of the person is missing.
        - issueQr:
            call: credential.issue
            with: { holder: '${ $context.contractor }', validFrom: '${ $context.from }', validUntil: '${ $context.until }', claims: '${ { permit: $context.permit } }' }
            export: { as: '$context + { credential: . }' }
        - giveAccess:
            metadata: { spalla/milestone: Access }
            call: access.grant
            with: { credential: '${ $context.credential.credentialId }', area: '${ $context.area }' }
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
                      to: ${ $context.phone }
                      template: permit-refused
                      data: '${ { permit: $context.permit, reason: $problem.title, text: ("Your work permit " + $context.permit + " was refused: " + $problem.title) } }'
              catch:
                do:
                  - noteNotSent:
                      call: audit.note
                      with: { subject: '${ $context.permit }', text: the contractor does not know that the permit is refused }
          - notReady:
              set: { ready: false }
  - route:
      switch:
        - ready: { when: .ready, then: sendQr }
        - refused: { then: refused }
  - refused:
      set: { outcome: refused }
      then: end

  - sendQr:
      try:
        - send:
            call: notify.send
            with:
              to: ${ $context.phone }
              template: permit-ready
              data: '${ { permit: $context.permit, qr: $context.credential.token, link: $context.credential.link, text: "Your work permit is signed. This QR code opens the doors:" } }'
        # The mesh has no service for text messages.
        - sendByMail:
            if: .delivered == false
            call: notify.send
            with:
              to: ${ $context.contractor }
              template: permit-ready
              data: '${ { permit: $context.permit, link: $context.credential.link, text: "Your work permit is signed. This QR code opens the doors:" } }'
      catch:
        do:
          - print:
              try:
                - askReception:
                    call: human.task
                    timeout: { after: { hours: 2 } }
                    with:
                      to: ${ "role:" + $settings.reception }
                      title: ${ "Print the QR code " + $context.credential.credentialId + " for " + $context.contractor }
              catch:
                do:
                  - notPrinted:
                      call: audit.note
                      with: { subject: '${ $context.permit }', text: reception has not printed the QR code }
  - work:
      metadata: { spalla/milestone: { title: Work, expect: { outcome: finished } } }
      fork:
        compete: true
        branches:
          - finished:
              call: human.task
              with:
                to: ${ "user:" + $context.supervisor }
                title: ${ "Confirm the end of the work, permit " + $context.permit }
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
          - overdue:
              do:
                - untilEnd:
                    wait: ${ "PT" + ([1, (($context.until | fromdate) - $task.startedAt.epoch.seconds)] | max | floor | tostring) + "S" }
                - goThere:
                    try:
                      - stopWork:
                          call: human.task
                          timeout: { after: { hours: 2 } }
                          with:
                            to: ${ "role:" + $settings.guards }
                            title: ${ "The permit " + $context.permit + " has ended. See that the work in " + $context.area + " has stopped, and escort " + $context.contractor + " to the exit." }
                    catch:
                      do:
                        - noteNoGuard:
                            call: audit.note
                            with: { subject: '${ $context.permit }', text: no guard confirmed that the work has stopped }
                    output: { as: '{ outcome: "overdue" }' }
      export: { as: '$context + { outcome: .outcome }' }
  - endAccess:
      metadata: { spalla/milestone: End of access }
      call: credential.revoke
      with: { credential: '${ $context.credential.credentialId }' }
  - fireWatch:
      switch:
        - hot: { when: $context.hotWork == true, then: anHour }
        - cold: { then: end }
  - anHour:
      wait: { hours: 1 }
  - lookForSmoke:
      try:
        - guard:
            metadata: { spalla/milestone: { title: Fire watch, optional: true } }
            call: human.task
            timeout: { after: { minutes: 30 } }
            with:
              to: ${ "role:" + $settings.guards }
              title: ${ "Hot work ended an hour ago in " + $context.area + ". Look for smoke and embers, also behind walls." }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - fireChief:
              metadata: { spalla/milestone: { title: Fire watch, optional: true } }
              call: human.task
              with:
                to: ${ "role:" + $settings.fire_chiefs }
                title: ${ "No guard has checked the place of the hot work in " + $context.area + ". Look for smoke and embers." }
output:
  as: '{ permit: $context.permit, outcome: ($context.outcome // .outcome) }'
