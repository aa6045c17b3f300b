# The building `site` loses the other buildings and the cloud.
do:
  - fault: ${ "cut-" + .site }
  - fault: cloud
  - set: { cut_at: '${ $now }' }
