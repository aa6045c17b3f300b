# A guard opens one door for the police or an ambulance, once, also in a lockdown. The lockdown stays in force.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: open-for-responders
  version: '1.0.0'
  title: Open a door for responders
  summary: A guard opens one door once in spite of a lockdown, and gives a reason.
  tags: { form: open-for-responders }
  metadata:
    spalla/scope: site
    spalla/permission: lockdown
    spalla/business-key: ${ .door }
input:
  schema:
    document:
      type: object
      required: [door, command, reason]
      properties:
        door: { type: string, minLength: 3 }
        # The names of the commands that open your doors for a moment.
        command: { type: string, enum: [open, unlock] }
        reason: { type: string, minLength: 1, maxLength: 500 }
do:
  - record:
      metadata: { spalla/milestone: Record }
      call: audit.note:1.0.0@default
      with:
        subject: ${ .door }
        text: '${ "opening for responders requested: " + .reason }'
      output:
        as: $input
      export: { as: . }
  - openOnce:
      try:
        - open:
            metadata: { spalla/milestone: Opening }
            call: device.command:1.0.0@default
            with:
              target: ${ .door }
              command: ${ .command }
              responders: true
              ack: { within: PT5S }
      catch:
        as: problem
        do:
          - recordFailure:
              call: audit.note:1.0.0@default
              with:
                subject: ${ $context.door }
                text: '${ (if $problem.type | endswith("/unknown-outcome") then "opening not confirmed: " else "not opened: " end) + $context.reason }'
          - notOpened:
              raise:
                error:
                  type: https://spalla.dev/errors/not-opened
                  status: 409
                  title: ${ $problem.title }
  - recordOpening:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $context.door }
        text: '${ (if .status == "done" then "opened for responders: " else "opening not confirmed: " end) + $context.reason }'
      output:
        as: $input
