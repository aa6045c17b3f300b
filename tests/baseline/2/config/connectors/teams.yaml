# Chat: Microsoft Teams, the workflow "Post to a channel when a webhook request is received"
# (https://support.microsoft.com/office/create-incoming-webhooks-with-workflows-for-microsoft-teams-8ae491c7-0394-4861-ba59-055e33f75498).
# Ran against: recorded examples only.
# A workflow posts to one channel: use one connection for each channel. Its address ends with `&sig=…`. Write what follows `sig=` into the secret, after
# decoding `%2F` as `/` and `%2B` as `+`, and the address before `&sig=` into `url`.
kind: connector
name: teams
version: 1
title: Microsoft Teams
parameters:
  url: { title: 'Address of the workflow without its key, i.e. without &sig=…' }
authentication: { query: { use: key, name: sig } }
base: '{url}'
operations:
  send:
    title: Sends a message to the channel of the workflow
    with: { type: object, required: [ text ], additionalProperties: false, properties: { text: { type: string, minLength: 1, maxLength: 20000 } } }
    # The first line is the title. A link, such as that of an approval, is a button.
    request:
      method: POST
      body: |
        (.text | split("\n")) as $lines | [ .text | match("https?://[^\\s<>\"]+"; "g").string ] as $links
        | { type: "message", attachments: [ { contentType: "application/vnd.microsoft.card.adaptive", content: {
              "$schema": "http://adaptivecards.io/schemas/adaptive-card.json", type: "AdaptiveCard", version: "1.4",
              body: ([ { type: "TextBlock", text: $lines[0], weight: "Bolder", wrap: true } ]
                + [ $lines[1:][] | select(. != "" and ([ . ] | inside($links) | not)) | { type: "TextBlock", text: ., wrap: true } ]),
              actions: [ $links[0:4][] | { type: "Action.OpenUrl", title: "Open", url: . } ] } } ] }
    # Teams does not recognise repeated messages.
    idempotency: none
    response: '{ accepted: true }'
    errors: [ { when: $status == 404 or $status == 410, type: not-found } ]
    examples:
      - with: { text: "Approval\nAdmit Vera Vogel?\n\nhttps://hq.example.com/a/x7" }
        request:
          method: POST
          body:
            type: message
            attachments:
              - contentType: application/vnd.microsoft.card.adaptive
                content:
                  $schema: http://adaptivecards.io/schemas/adaptive-card.json
                  type: AdaptiveCard
                  version: '1.4'
                  body: [ { type: TextBlock, text: Approval, weight: Bolder, wrap: true }, { type: TextBlock, text: 'Admit Vera Vogel?', wrap: true } ]
                  actions: [ { type: Action.OpenUrl, title: Open, url: https://hq.example.com/a/x7 } ]
        status: 202
        output: { accepted: true }
      - { with: { text: Hello }, status: 404, response: { error: { code: WorkflowNotFound, message: The workflow could not be found. } }, error: not-found }
