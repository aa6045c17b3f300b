# Direct messages: Microsoft Teams, proactive messages of a bot
# (https://learn.microsoft.com/microsoftteams/platform/bots/how-to/conversations/send-proactive-messages).
# Ran against: recorded examples only.
# Teams sends to no e-mail address. So the bot must be installed in a team with everybody, where people are found by their user principal
# name. That must be their e-mail address in Spalla.
# Secret: client credentials of the bot's app registration:
#   hosts: [ login.microsoftonline.com, smba.trafficmanager.net ]
#   authority: https://login.microsoftonline.com/TENANT/oauth2/v2.0
#   endpoints: { token: /token }
#   client: { id: …, secret: … }
#   scopes: [ https://api.botframework.com/.default ]
kind: connector
name: teams-direct
version: 1
title: Microsoft Teams, direct messages
reaches: email
parameters:
  bot: { title: App id of the bot, example: 00000000-0000-0000-0000-0000000000b0 }
  tenant: { title: Id of your tenant, example: 00000000-0000-0000-0000-00000000007e }
  team: { title: 'Id of a team with everybody and the bot, e.g. 19:…@thread.tacv2', example: '19:all@thread.tacv2' }
  url: { title: Address of the API, default: 'https://smba.trafficmanager.net/teams' }
authentication: { oauth2: { use: client } }
base: '{url}/v3/conversations'
check: { path: '/{team}/pagedmembers', query: '{ pageSize: 50 }' }
check_passed: (.members? | type) == "array"
errors:
  - { when: $status == 412, means: try-again }
operations:
  send:
    title: Sends a direct message to a person
    with:
      type: object
      required: [ to, text ]
      additionalProperties: false
      properties:
        to: { type: string, minLength: 3, maxLength: 254 }
        text: { type: string, minLength: 1, maxLength: 4000 }
        answers:
          type: array
          maxItems: 5
          items: { type: object, required: [ title, url ], properties: { title: { type: string }, url: { type: string, pattern: '^https?://' } } }
    # Creating the conversation again returns the same one.
    prepare:
      - request: { path: '/{team}/members/{to}' }
        keep: '{ member: (.body.id // error("the response names no member")) }'
      - request:
          method: POST
          body: '{ bot: { id: ("28:" + $parameters.bot) }, members: [ { id: $prepared.member } ], channelData: { tenant: { id: $parameters.tenant } } }'
        keep: '{ conversation: (.body.id // error("the response names no conversation")) }'
    # A `TextRun` is never read as Markdown. Without answers, a link on the last line is the button, which names the host that it leads to.
    request:
      method: POST
      path: '/{conversation}/activities'
      body: |
        def block: { type: "RichTextBlock", inlines: [ { type: "TextRun" } + . ] };
        [ .text | split("\n")[] | rtrimstr("\r") | select(. != "") ] as $lines
        | [ $lines[1:][-1:][] | select(startswith("http")) | capture("^(?<url>https?://(?<title>[A-Za-z0-9.:-]+)([/?#][!-~]*)?)$") ] as $links
        | { type: "message", summary: ($lines[0] // " "), attachments: [ { contentType: "application/vnd.microsoft.card.adaptive", content: {
              type: "AdaptiveCard", version: "1.4",
              body: [ ({ text: ($lines[0] // " "), weight: "Bolder" }, { text: ($lines[1:] - [ $links[].url ])[] }) | block ],
              actions: [ ((.answers // [])[], $links[]) | { type: "Action.OpenUrl", title, url } ] } } ] }
    idempotency: none
    response: '{ id }'
    errors:
      - when: '$status == 404 and $prepared == null and (.error?.code? // "") != "ConversationNotFound"'
        type: unknown-recipient
        message: No one in the team has this user principal name.
      - when: '$status == 403 and (tojson | test("MessageWritesBlocked|ConversationBlockedByUser|ForbiddenOperationException"))'
        type: unknown-recipient
        message: The person has blocked the bot, or it is not installed for them.
      - { when: '$status | IN(400, 403, 404, 413)', type: refused }
    result: { type: object, required: [ id ], properties: { id: { type: string } } }
    examples:
      - with:
          to: anna@example.com
          text: "Vera is at reception\nAdmit [her](https://example.org)?"
          answers: [ { title: Decline, url: 'https://hq.example.com/a/x7?choice=reject' } ]
        prepare: &found [ { response: { id: '29:anna', userPrincipalName: anna@example.com } }, { status: 201, response: { id: 'a:1qh' } } ]
        request:
          method: POST
          url: https://smba.trafficmanager.net/teams/v3/conversations/a%3A1qh/activities
          body:
            type: message
            summary: Vera is at reception
            attachments:
              - contentType: application/vnd.microsoft.card.adaptive
                content:
                  type: AdaptiveCard
                  version: '1.4'
                  body:
                    - { type: RichTextBlock, inlines: [ { type: TextRun, text: Vera is at reception, weight: Bolder } ] }
                    - { type: RichTextBlock, inlines: [ { type: TextRun, text: 'Admit [her](https://example.org)?' } ] }
                  actions: [ { type: Action.OpenUrl, title: Decline, url: 'https://hq.example.com/a/x7?choice=reject' } ]
        status: 201
        response: { id: '1485983408511' }
        output: { id: '1485983408511' }
      - { with: &hello { to: anna@example.com, text: Hello }, prepare: { status: 404 }, error: unknown-recipient }
      - { with: *hello, prepare: *found, status: 403, response: { errorCode: 209, message: '{ "subCode": "MessageWritesBlocked" }' }, error: unknown-recipient }
      - { with: *hello, prepare: *found, status: 403, response: { error: { code: BotDisabledByAdmin } }, error: refused }
      - { with: *hello, prepare: *found, status: 412, response: { error: { code: PreconditionFailed } }, error: try-again }
