# Chat: Microsoft Teams, the workflow "Post to a channel when a webhook request is received"
# (https://support.microsoft.com/office/create-incoming-webhooks-with-workflows-for-microsoft-teams-8ae491c7-0394-4861-ba59-055e33f75498).
# Ran against: recorded examples only.
# A workflow posts to one channel: use one connection for each channel. Its address ends with `&sig=…`. Write what follows `sig=` into the secret, after
# decoding `%2F` as `/` and `%2B` as `+`, and the address before `&sig=` into `url`.
# The address has `sig` only if anyone may trigger the workflow. Teams accepts a message before the workflow runs, and does not report a run that
# fails: a notification is therefore also sent by e-mail. See the run history in Power Automate.
kind: connector
name: teams
version: 2
title: Microsoft Teams
parameters:
  url: { title: 'Address of the workflow without its key, i.e. without &sig=…' }
authentication: { query: { use: key, name: sig } }
base: '{url}'
# A GET starts no run. The trigger verifies the key before it refuses the method.
check: { method: GET }
check_passed: $status == 202 or .error.code == "TriggerRequestMethodNotValid"
operations:
  send:
    title: Sends a message to the channel of the workflow
    with: { type: object, required: [ text ], additionalProperties: false, properties: { text: { type: string, minLength: 1, maxLength: 20000 } } }
    # The first line is the title. A `TextRun` is never read as Markdown. Only a link with a line of its own, such as that of an approval, is a
    # button, and the button names the host that it leads to.
    request:
      method: POST
      body: |
        def block: { type: "RichTextBlock", inlines: [ { type: "TextRun" } + . ] };
        def link: select(startswith("http") or startswith("Link: ")) | capture("^(Link: )?(?<url>https?://(?<title>[A-Za-z0-9.:-]+)([/?#][!-~]*)?)$");
        [ .text | split("\n")[] | rtrimstr("\r") | select(. != "") ] as $lines
        | [ limit(4; $lines[1:][] | link) ] as $links
        | { type: "message", attachments: [ { contentType: "application/vnd.microsoft.card.adaptive", content: {
              "$schema": "http://adaptivecards.io/schemas/adaptive-card.json", type: "AdaptiveCard", version: "1.4",
              body: [ ({ text: ($lines[0] // " "), weight: "Bolder" }, { text: ($lines[1:] - [ $links[].url | ., "Link: " + . ])[] }) | block ],
              actions: [ $links[] | { type: "Action.OpenUrl", title, url } ] } } ] }
    # Teams does not recognise repeated messages.
    idempotency: none
    response: '{ accepted: ($status == 202 or IN(null, "", 1, "1")), queued: ($status == 202) }'
    result: { type: object, properties: { accepted: { const: true }, queued: { type: boolean } } }
    errors: [ { when: $status == 404 or $status == 410, type: not-found } ]
    examples:
      - with: { text: "Approval\nAdmit [Vera](https://example.org)?\nhq\nApp_Pool_01 at \\\\files\n\nhttps://hq.example.com/a/x7" }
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
                  body:
                    - { type: RichTextBlock, inlines: [ { type: TextRun, text: Approval, weight: Bolder } ] }
                    - { type: RichTextBlock, inlines: [ { type: TextRun, text: 'Admit [Vera](https://example.org)?' } ] }
                    - { type: RichTextBlock, inlines: [ { type: TextRun, text: hq } ] }
                    - { type: RichTextBlock, inlines: [ { type: TextRun, text: 'App_Pool_01 at \\files' } ] }
                  actions: [ { type: Action.OpenUrl, title: hq.example.com, url: https://hq.example.com/a/x7 } ]
        status: 202
        output: { accepted: true, queued: true }
      - { with: { text: Hello }, status: 404, response: { error: { code: WorkflowNotFound, message: The workflow could not be found. } }, error: not-found }
