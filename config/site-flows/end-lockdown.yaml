# Ends the lockdown of a building: at once, or at a time.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: end-lockdown
  version: '1.0.1'
  title: End a lockdown
  summary: Ends the lockdown of a building, at once or at a time.
  tags: { form: end-lockdown }
  metadata:
    spalla/scope: site
    spalla/permission: lockdown
input:
  schema:
    document:
      type: object
      required: [site, reason]
      properties:
        site: { type: string, minLength: 1 }
        reason: { type: string, minLength: 1, maxLength: 500 }
        # UTC. Without it, the lockdown ends at once.
        until: { type: string, pattern: '^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$' }
do:
  - record:
      call: audit.note:1.0.0@default
      with:
        subject: ${ .site }
        text: '${ (if .until == null then "lockdown ended: " else "end of the lockdown at " + .until + ": " end) + .reason }'
      output:
        as: $input
  - announce:
      emit:
        event:
          with:
            type: spalla.site.lockdown-ended
            subject: ${ .site }
            data: '${ . }'
