# Reads passports and identity cards at a reception desk.
# The event `document-read` contains {visitId, document, valid}.
kind: profile
name: id-scanner
version: 1
title: ID document scanner
capabilities:
  - id: scanner
    type: reader
    events:
      document-read: { title: A document was read }
