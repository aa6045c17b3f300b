kind: register
name: group-visit
title: Visits of groups
owner: reception
key: group
# The visits themselves are the record.
kept_days: 30
fields:
  - { name: group, title: Name of the group, required: true }
  - { name: host, type: person, title: Host, required: true }
  - { name: from, type: time, title: From, required: true }
  - { name: until, type: time, title: Until, required: true }
  - name: visitors
    type: rows
    title: Visitors
    required: true
    personal: true
    columns: [ { name: name, title: Name, required: true }, { name: email, title: E-mail address }, { name: phone, title: Mobile phone }, { name: id, title: Reference } ]
