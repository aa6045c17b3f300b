# Direct messages: Slack, Web API (https://docs.slack.dev/reference/methods/chat.postMessage). People are found by their e-mail address.
# Ran against: recorded examples only.
# Secret: a bot token with the scopes `chat:write`, `users:read` and `users:read.email`. Turn on the app's messages tab.
# Slack promises only 50 searches for a person a minute, so this channel does not reach a whole building in an emergency.
kind: connector
name: slack-direct
version: 1
title: Slack, direct messages
reaches: email
parameters:
  url: { title: Address of the API, default: 'https://slack.com/api' }
authentication: { bearer: { use: token } }
base: '{url}'
check: { path: /auth.test }
check_passed: .ok
# Slack reports errors with status 200.
errors:
  - { when: '.error | IN("not_authed", "invalid_auth", "account_inactive", "token_revoked", "token_expired")', means: login-refused }
  - { when: '.error | IN("ratelimited", "rate_limited", "service_unavailable")', means: try-again }
  - { when: '.error | IN("internal_error", "fatal_error")', means: unknown-outcome }
operations:
  send:
    title: Sends a direct message to a person
    with:
      type: object
      required: [ to, text ]
      additionalProperties: false
      properties:
        to: { type: string, minLength: 3, maxLength: 254 }
        text: { type: string, minLength: 1, maxLength: 3000 }
        answers:
          type: array
          maxItems: 5
          items: { type: object, required: [ title, url ], properties: { title: { type: string }, url: { type: string, pattern: '^https?://' } } }
    prepare:
      request: { path: /users.lookupByEmail, query: '{ email: .to }' }
      keep: '.body | { user: (if .error == "users_not_found" or .user.deleted then null else .user.id // error("the response names no user") end) }'
      refuses: [ { when: .user == null, type: unknown-recipient, message: No one in Slack has this e-mail address. } ]
    # Rich text is never read as markup. The answers are links: a button with a link needs an address at which Slack can call the app.
    # `text` is for the notification, where `<…>` would be a mention.
    request:
      method: POST
      path: /chat.postMessage
      headers: { content-type: application/json; charset=utf-8 }
      body: |
        (.text | split("\n")) as $lines
        | { channel: $prepared.user, text: ($lines[0] | split("&") | join("&amp;") | split("<") | join("&lt;") | split(">") | join("&gt;")),
            mrkdwn: false, unfurl_links: false, unfurl_media: false,
            blocks: [ { type: "rich_text", elements: [ { type: "rich_text_section", elements: [
              ($lines[0] | select(. != "") | { type: "text", text: ., style: { bold: true } }),
              ($lines[1:][] | select(. != "") | { type: "text", text: "\n" }, if test("^https?://[!-~]+$") then { type: "link", url: . } else { type: "text", text: . } end),
              ((.answers // [])[] | { type: "text", text: "\n→ " }, { type: "link", url, text: .title }) ] } ] } ] }
    idempotency: none
    response: '{ id: .ts }'
    errors:
      - { when: '$status == 200 and .ok == false and .error != "users_not_found"', type: refused }
    result: { type: object, required: [ id ], properties: { id: { type: string } } }
    examples:
      - with:
          to: anna@example.com
          text: "<!here> is at reception\nAdmit her?"
          answers: [ { title: Decline, url: 'https://hq.example.com/a/x7?choice=reject' } ]
        prepare: { response: { ok: true, user: { id: W012A3CDE, deleted: false } } }
        request:
          method: POST
          url: https://slack.com/api/chat.postMessage
          body:
            channel: W012A3CDE
            text: '&lt;!here&gt; is at reception'
            mrkdwn: false
            unfurl_links: false
            unfurl_media: false
            blocks:
              - type: rich_text
                elements:
                  - type: rich_text_section
                    elements:
                      - { type: text, text: '<!here> is at reception', style: { bold: true } }
                      - { type: text, text: "\n" }
                      - { type: text, text: Admit her? }
                      - { type: text, text: "\n→ " }
                      - { type: link, url: 'https://hq.example.com/a/x7?choice=reject', text: Decline }
        response: { ok: true, channel: D069C7QFK, ts: '1503435956.000247' }
        output: { id: '1503435956.000247' }
      - { with: &hello { to: anna@example.com, text: Hello }, prepare: { response: { ok: false, error: users_not_found } }, error: unknown-recipient }
      - { with: *hello, prepare: { response: { ok: false, error: missing_scope } }, error: refused }
      - { with: *hello, prepare: &found { response: { ok: true, user: { id: W012A3CDE } } }, response: { ok: false, error: channel_not_found }, error: refused }
      - { with: *hello, prepare: *found, response: { ok: false, error: token_revoked }, error: login-refused }
      - { with: *hello, prepare: *found, response: { ok: false, error: ratelimited }, error: try-again }
