# Text messages, WhatsApp and voice calls: Twilio, Programmable Messaging and Voice, version 2010-04-01.
# Ran against: Twilio's OpenAPI description, with Prism. It checks requests, and sends nothing.
# `call` follows the same description, and ran only against our own mock.
# Secret: `username` is the account SID or the SID of an API key, and `password` the auth token or the secret of the key.
kind: connector
name: twilio
version: 2
title: Twilio
reaches: phone
parameters:
  account: { title: 'Account SID, e.g. AC0123456789abcdef0123456789abcdef' }
  from: { title: 'Sender or messaging service, e.g. +15557122661, whatsapp:+15557122661, MG…' }
  caller: { title: 'Number for voice calls, if the sender is none, e.g. +15557122661', optional: true }
  country_code: { title: 'Country code for numbers without one, e.g. 49', optional: true }
  template: { title: 'Content SID of a WhatsApp template with one variable, e.g. HX…', optional: true }
  url: { title: Address of the API, default: 'https://api.twilio.com' }
authentication: { basic: { use: login } }
base: '{url}/2010-04-01/Accounts/{account}'
check: { path: /Messages.json, query: '{ PageSize: 1 }' }
check_passed: type == "object" and (.messages | type) == "array"
operations:
  send:
    title: Sends a message to a phone
    with:
      type: object
      required: [ to, text ]
      additionalProperties: false
      properties: { to: { type: string, pattern: '^\+[1-9][0-9]{7,14}$' }, text: { type: string, minLength: 1, maxLength: 900 } }
    # WhatsApp refuses line ends in the variable of a template.
    request:
      method: POST
      path: /Messages.json
      encoding: form
      body: |
        { To: (if $parameters.template or ($parameters.from | startswith("whatsapp:")) then "whatsapp:" + .to else .to end) }
        + (if $parameters.from | test("^MG[0-9a-fA-F]{32}$") then { MessagingServiceSid: $parameters.from } else { From: $parameters.from } end)
        + (if $parameters.template then { ContentSid: $parameters.template, ContentVariables: ({ "1": (.text | gsub("\\s+"; " ")) } | tojson) }
           else { Body: .text } end)
    idempotency: none
    response: '{ id: .sid }'
    result: { type: object, required: [ id ], properties: { id: { type: string } } }
    errors:
      - { when: $status == 400 or ($status == 201 and type == "object" and .status == "failed"), type: refused }
    examples:
      - with: { to: '+15558675310', text: Your visitor is here }
        request: { method: POST }
        status: 201
        response: { sid: SM0123456789abcdef0123456789abcdef, status: queued, error_code: null }
        output: { id: SM0123456789abcdef0123456789abcdef }
      - { with: { to: '+15558675310', text: Hello }, status: 400, response: { code: 21211, status: 400 }, error: refused }
  call:
    title: Rings a phone and speaks a text three times
    with:
      type: object
      required: [ to, text ]
      additionalProperties: false
      properties:
        to: { type: string, pattern: '^\+[1-9][0-9]{7,14}$' }
        # TwiML has at most 4,000 characters, and an escaped one takes six.
        text: { type: string, minLength: 1, maxLength: 600 }
        language: { type: string, pattern: '^[a-z]{2}(-[A-Z]{2})?$' }
    request:
      method: POST
      path: /Calls.json
      encoding: form
      body: |
        ((.language // "en") as $language | { en: "en-US", de: "de-DE" }[$language] // $language) as $language
        | { To: .to, From: ($parameters.caller // $parameters.from),
            Twiml: ("<Response><Say loop=\"3\" language=\"" + $language + "\">" + (.text | gsub("[[:cntrl:]]"; " ") | @html) + "</Say></Response>") }
    idempotency: none
    response: '{ id: .sid }'
    result: { type: object, required: [ id ], properties: { id: { type: string } } }
    errors:
      - { when: $status == 400 or ($status == 201 and type == "object" and .status == "failed"), type: refused }
    examples:
      - with: { to: '+15558675310', text: 'Overdue: cold store 1 is above 5 °C', language: en }
        request: { method: POST }
        status: 201
        response: { sid: CA0123456789abcdef0123456789abcdef, status: queued }
        output: { id: CA0123456789abcdef0123456789abcdef }
      - { with: { to: '+15558675310', text: Hello }, status: 400, response: { code: 21211, status: 400 }, error: refused }
