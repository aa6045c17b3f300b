# Tells a visitor about an invitation, a change or a cancellation, with a calendar entry. It runs in the mesh, so the message goes out also
# while the building is cut off. The page of the visit shows whether it was delivered.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: invitation
  version: '1.0.0'
  title: Invitation
  summary: Sends visitors their invitation, and tells them when a visit is changed or cancelled.
  metadata:
    spalla/business-key: ${ .[0].subject }
schedule:
  on:
    one:
      with:
        type: spalla.visit.changed
        source: /visits
        # A visitor whom security has refused gets the same cancellation as any other.
        data: '${ (.step | IN("invited", "reminded", "changed", "cancelled")) or (.step == "stopped" and (.arrived | not)) }'
do:
  - tellVisitor:
      try:
        - untilAccepted:
            try:
              - send:
                  metadata: { spalla/milestone: { title: Message to the visitor, expect: { delivered: true } } }
                  call: visit.notify
                  with:
                    visit: ${ $workflow.input[0].data.visit }
                    about: '${ { invited: "invitation", reminded: "invitation", changed: "change" }[$workflow.input[0].data.step] // "cancellation" }'
            catch:
              # For four hours, unless the mail server has refused the address.
              as: problem
              when: ${ $problem.status >= 503 or $problem.status == 408 }
              retry: { delay: { minutes: 1 }, backoff: { exponential: {} }, limit: { attempt: { count: 8 } } }
      catch:
        do:
          - notDelivered: { set: { delivered: false } }
