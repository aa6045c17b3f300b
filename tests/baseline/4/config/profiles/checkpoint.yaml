# Reads the tag of a guard at a checkpoint of a tour. The event `checkpoint` contains {card}.
kind: profile
name: checkpoint
version: 1
title: Checkpoint of a guard tour
capabilities:
  - id: reader
    type: reader
    events:
      checkpoint: { title: A guard has been here }
