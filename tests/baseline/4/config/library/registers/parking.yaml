kind: register
name: parking
title: Parked cars
owner: reception
key: plate
kept_days: 90
fields:
  # A text, so that a plate that was only half read reaches reception too.
  - { name: plate, title: Number plate, personal: true }
  - { name: holder, title: Holder of the permit, personal: true }
  - { name: spot, title: Parking space }
  - { name: outcome, title: Outcome }
