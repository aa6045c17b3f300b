# The tour of a guard: each checkpoint must report within 15 minutes after the previous one. Otherwise the guard is asked, and then the other
# guards and the operators. Each tour is an entry of the register `guard-tour`, and none waits for an earlier one.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: guard-tour
  version: '3.0.0'
  title: Guard tour
  summary: A guard walks from checkpoint to checkpoint, and help is sent if they do not answer.
  metadata:
    spalla/scope: site
    spalla/register: guard-tour
    # After an outage, no one is to be searched for on a tour that was due hours ago.
    spalla/start-within: PT1H
    # A guard can also start a tour under Requests.
    spalla/input: {}
    spalla/settings:
      required: [ checkpoints, starts, guards, managers, facility_staff, operators ]
      properties:
        checkpoints: { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Checkpoints }
        starts: { order: 2, type: array, uniqueItems: true, items: { format: time }, default: [ '22:00' ], title: When a tour starts }
        guards: { order: 3, format: role, default: guard, title: Role of the guards }
        managers: { order: 4, format: role, default: operator, title: Role of the managers }
        facility_staff: { order: 5, format: role, default: engineer, title: Role of the facility staff }
        operators: { order: 6, format: role, default: operator, title: Role of the operators }
schedule:
  cron: ${ $settings.starts }
input:
  from: '{ due: (.due // $workflow.startedAt.iso8601), remarks, missing: ($settings.checkpoints | join(", ")) }'
do:
  - start:
      metadata: { spalla/milestone: { title: Waits for a guard, target: PT1H } }
      call: human.task
      with:
        to: ${ "duty:" + $settings.guards }
        title: Start the tour
        checks: [ radio and torch work, keys taken ]
        continueIfNotOk: true
        due: PT20M
        escalate: [ '${ "duty:" + $settings.managers }' ]
  - keepGuard: { call: entry.save-values, with: { values: { guard: '${ .by | ltrimstr("user:") }', findings: '${ .notOk | join(", ") }' } } }
  - walk:
      metadata: { spalla/milestone: { title: On the tour, next: The guard walks to the next checkpoint. } }
      fork:
        compete: true
        branches:
          - checkpoint:
              do:
                - tag:
                    listen: { to: { one: { with: { type: spalla.device.checkpoint, subject: '${ IN($settings.checkpoints[]?) }' } } }, read: envelope }
                - keepCheckpoint:
                    call: entry.save-values
                    with: { values: { last: '${ .[0].subject }', missing: '${ ($entry.missing | split(", ")) - [ .[0].subject ] | join(", ") }' } }
          - silence:
              do:
                - quarter: { wait: PT15M }
                - askIfWell:
                    call: human.approval
                    with:
                      to: ${ "user:" + $entry.guard }
                      question: ${ "No checkpoint for 15 minutes. Is \($entry.guard) OK? Call, or go and look." }
                      show: [ last, missing ]
                      choices: [ a checkpoint does not work, needs more time, needs help ]
                      callAfter: PT1M
                      due: PT3M
                      escalate: [ '${ "role:" + $settings.guards }', '${ "role:" + $settings.operators }' ]
                      escalateAfter: PT1M
  - decide:
      switch:
        - help: { when: .choice == "needs help", then: sendHelp }
        - broken: { when: .choice == "a checkpoint does not work", then: repair }
        - unfinished: { when: $entry.missing != null, then: walk }
  - complete: { call: entry.save-values, with: { values: { outcome: complete } }, then: end }
  - repair:
      metadata: { spalla/milestone: { title: Waits for the repair, target: P1D, optional: true } }
      call: human.task
      with: { to: '${ "role:" + $settings.facility_staff }', title: A checkpoint of the guard tour does not work., show: [ missing ] }
  - incomplete: { call: entry.save-values, with: { values: { outcome: incomplete } }, then: end }
  - sendHelp:
      metadata: { spalla/milestone: { title: Search for the guard, optional: true } }
      call: human.task
      with:
        to: ${ "duty:" + $settings.operators }
        title: ${ "Find \($entry.guard), who needs help. Do not go alone, and make an emergency call if necessary." }
        show: [ last, missing ]
        callAfter: PT1M
        # The other guards are added at once.
        due: PT1S
        escalate: [ '${ "role:" + $settings.guards }' ]
  - helped: { call: entry.save-values, with: { values: { outcome: help was sent } } }
output:
  as: '$entry | { guard: "user:\(.guard)", outcome, missing: (.missing // "" | split(", ")) }'
