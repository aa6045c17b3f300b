# A guard opens a door by hand, once, and says why. The web interface starts it, at the site of the door. The command is never repeated.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: open-door
  version: '1.0.0'
  title: Open a door once
  tags: { form: open-door }
  metadata:
    spalla/scope: site
    spalla/permission: open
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
      call: audit.note:1.0.0@default
      with:
        subject: ${ .door }
        text: '${ "opened by hand: " + .reason }'
      output:
        as: $input
  - openOnce:
      try:
        - open:
            call: device.command:1.0.0@default
            with:
              target: ${ .door }
              command: ${ .command }
              ack: { within: PT5S }
      catch:
        as: problem
        do:
          - notOpened:
              raise:
                error:
                  type: https://spalla.dev/errors/not-opened
                  status: 409
                  title: ${ $problem.title }
