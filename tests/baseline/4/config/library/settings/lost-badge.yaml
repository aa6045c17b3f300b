# Settings of the flow `lost-badge` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/lost-badge
site: hq
values:
  areas: [ main-entrance ]
