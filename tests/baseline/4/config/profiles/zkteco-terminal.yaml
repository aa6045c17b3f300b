# A ZKTeco attendance terminal that pushes its log (ADMS). It decides by itself, and its people are enrolled there. Events contain {user},
# and {direction: out} for a check-out. They count for the roll call, and start no flow.
kind: profile
name: zkteco-terminal
version: 1
title: ZKTeco attendance terminal
capabilities:
  - id: reader
    type: reader
    events:
      admitted: { title: The terminal recognised a person }
driver: { protocol: zkteco }
