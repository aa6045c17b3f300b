# Messages to phones: WhatsApp Business, Meta's Cloud API.
# Ran against: Meta's OpenAPI description of version 23.0, with Prism. It checks requests, and sends nothing.
# Secret: the token of a system user with the permission `whatsapp_business_messaging`.
# A business can begin a conversation only with an approved template. This one needs exactly one variable, {{1}}, in its body.
kind: connector
name: whatsapp
version: 1
title: WhatsApp
reaches: phone
parameters:
  sender: { title: 'Phone number ID, e.g. 106540352242922' }
  template: { title: 'Approved template with one variable, e.g. building_notice' }
  template_language: { title: 'Language of the template, e.g. en_US' }
  country_code: { title: 'Country code for numbers without one, e.g. 49', optional: true }
  url: { title: Address of the API, default: 'https://graph.facebook.com/v23.0' }
authentication: { bearer: { use: token } }
base: '{url}/{sender}'
check: { method: GET }
check_passed: type == "object" and .display_phone_number != null
# An invalid token can come with status 400.
errors: [ { when: .error.code == 190, means: login-refused } ]
operations:
  send:
    title: Sends a message to a phone
    # Template and text together can have 1,024 characters.
    with:
      type: object
      required: [ to, text ]
      additionalProperties: false
      properties: { to: { type: string, pattern: '^\+[1-9][0-9]{7,14}$' }, text: { type: string, minLength: 1, maxLength: 900 } }
    # WhatsApp refuses line ends, tabs and more than four blanks in a variable.
    request:
      method: POST
      path: /messages
      body: |
        { messaging_product: "whatsapp", recipient_type: "individual", to, type: "template",
          template: { name: $parameters.template, language: { policy: "deterministic", code: $parameters.template_language },
            components: [ { type: "body", parameters: [ { type: "text", text: (.text | gsub("\\s*\\n\\s*"; " · ") | gsub("\\s+"; " ")) } ] } ] } }
    idempotency: none
    response: '{ id: .messages[0].id }'
    result: { type: object, required: [ id ], properties: { id: { type: string } } }
    errors:
      - { when: $status == 400, type: refused }
    examples:
      - with: { to: '+15558675310', text: "Your visitor is here\nhttps://example.com" }
        request: { method: POST }
        response: { messaging_product: whatsapp, messages: [ { id: wamid.HBgL, message_status: accepted } ] }
        output: { id: wamid.HBgL }
      - { with: { to: '+15558675310', text: Hello }, status: 400, response: { error: { type: OAuthException, code: 100 } }, error: refused }
      - { with: { to: '+15558675310', text: Hello }, status: 400, response: { error: { code: 190 } }, error: login-refused }
