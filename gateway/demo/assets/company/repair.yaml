# A small process of the company, for the builder.
document:
  dsl: '1.0.3'
  namespace: halden
  name: repair
  version: '1.0.0'
  title: Repair of an instrument
  metadata: { spalla/register: repair, spalla/scope: site }
do:
  - inspect:
      call: human.task
      with: { to: 'role:workshop', title: Inspect the instrument, show: [ serial, instrument ] }
      metadata: { spalla/milestone: { title: Inspection, target: P5D } }
  - repair:
      call: human.task
      with: { to: 'role:workshop', title: Repair and clean it, show: [ serial, instrument ] }
      metadata: { spalla/milestone: { title: In the workshop, target: P5D } }
  - ship:
      call: human.task
      with: { to: 'role:workshop', title: Send it back, show: [ serial, customer ] }
      metadata: { spalla/milestone: { title: Dispatch, target: P5D } }
