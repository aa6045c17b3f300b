# The address in the newest text message to the driver that has one.
do:
  - { system: { path: /messages }, save: messages }
  - set:
      link: >-
        ${ .lorry.phone as $phone
           | first(.messages[] | select(.to | endswith($phone)) | .. | strings | capture("https?://[^/]+(?<path>/[^ \n]+)").path) // null }
      messages: null
