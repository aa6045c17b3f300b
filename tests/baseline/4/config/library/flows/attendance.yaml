# Working time from the doors: each stay is an entry of the register `attendance`. It starts when an employee whose card is declared comes in.
# If the exit was not recorded, the employee is asked; after 14 hours, a guard looks first.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: attendance
  version: '3.0.0'
  title: Working time of a day
  summary: Records when employees come and go.
  metadata:
    spalla/scope: site
    spalla/register: attendance
    # With the day, so that an open question about yesterday does not keep today from being recorded.
    spalla/singleton: ${ .person + " " + .day }
    spalla/settings:
      required: [ entrances, guards, hr_staff ]
      properties:
        entrances:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Entrances and exits,
            description: 'The turnstiles, doors or readers that report who passes.' }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
        hr_staff: { order: 3, format: role, default: operator, title: Role of human resources }
schedule:
  on:
    one:
      with: { type: spalla.device.passed, subject: '${ IN($settings.entrances[]?) }', data: '${ .direction == "in" and .holder != null }' }
input:
  from: '.[0] | { person: .data.holder, day: $local.date, from: .time }'
do:
  - inside:
      metadata: { spalla/milestone: At work }
      fork:
        compete: true
        branches:
          - atTheDoors:
              do:
                - passes:
                    listen:
                      to:
                        one:
                          with: { type: spalla.device.passed, subject: '${ IN($settings.entrances[]?) }' }
                          correlate: { person: { from: .data.holder, expect: $entry.person } }
                      read: envelope
                    output: { as: '.[0] | { direction: .data.direction, time }' }
                - goesOut: { if: .direction == "out", call: entry.save-values, with: { values: { until: '${ .time }' } }, then: exit }
                # Whoever comes in on a later day has left unrecorded.
                - comesIn:
                    switch:
                      - sameStay: { when: $local.date == $entry.day or .direction != "in", then: passes }
          - tooLong:
              do:
                - longDay: { wait: PT14H }
                - look:
                    call: human.approval
                    with:
                      to: ${ "duty:" + $settings.guards }
                      question: ${ "\($entry.person) came in 14 hours ago and has not left. Call or look. Are they still here?" }
                      choices: [ they have left, they are OK and stay ]
                      due: PT1H
                      escalate: [ '${ "role:" + $settings.hr_staff }' ]
                - decide:
                    switch:
                      - stays: { when: .choice == "they are OK and stay", then: longDay }
  - isRecorded:
      switch:
        - recorded: { when: $entry.until != null, then: end }
  - findPerson: { call: access.findPerson, with: { person: '${ $entry.person }' } }
  - askPerson:
      metadata: { spalla/milestone: { title: Exit is missing, target: P7D, optional: true } }
      call: human.task
      with:
        to: ${ if .active then "user:" + .id else "role:" + $settings.hr_staff end }
        title: ${ "The exit of \($entry.person) on \($entry.day) was not recorded. When was it?" }
        ask: [ until ]
        due: P3D
        escalate: [ '${ "role:" + $settings.hr_staff }' ]
output:
  as: '$entry | { person, day, from, until }'
