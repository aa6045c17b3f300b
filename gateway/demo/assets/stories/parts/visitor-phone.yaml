# What the phone of the visitor of the visit `case` has received: the address of her page, and her pass. The first pass opens only the
# car park.
do:
  - { system: { path: /messages }, save: messages }
  - set:
      messages: ${ .case as $id | [ .messages[].data | select(.visit == $id and (.link // "" | contains("/guest/"))) ] }
  - set:
      page: ${ first(.messages[].link | "/guest/" + split("/guest/")[1]) // .page }
      pass: ${ first(.messages[].qr // empty) // .pass }
      is_let_in: ${ .is_let_in or ([ .messages[] | select(.qr) ] | length > 1) }
