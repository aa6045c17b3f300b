# For the scenarios that end a card: without a rule, it would have opened nothing before either.
kind: access-rule
name: anna-at-the-entrance
people: [ anna@example.com ]
areas: [ main-entrance ]
