# The address in the newest text message to the driver that has one.
do:
  - { system: { path: /messages }, save: messages }
  - set:
      link: ${ .lorry.phone as $phone | first(.messages[] | select(.to == $phone) | .data.link // empty | sub("^https?://[^/]+"; "")) // null }
      messages: null
