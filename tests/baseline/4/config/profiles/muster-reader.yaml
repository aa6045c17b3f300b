# A reader at a muster point, where evacuated people check in. The event `checkin` contains {personId}.
kind: profile
name: muster-reader
version: 1
title: Muster point reader
capabilities:
  - id: reader
    type: reader
    events:
      checkin: { title: A person has checked in }
