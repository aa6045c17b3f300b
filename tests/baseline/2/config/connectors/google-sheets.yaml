# Spreadsheets: Google Sheets API 4 (https://developers.google.com/workspace/sheets/api/reference/rest/v4/spreadsheets.values).
# Ran against: backlot 0.1.0, an emulator (feed only), and recorded examples.
# Share the spreadsheet with a service account. Secret: as for `google-calendar`, with the host sheets.googleapis.com and the scope
# https://www.googleapis.com/auth/spreadsheets.
kind: connector
name: google-sheets
version: 1
title: Google Sheets
parameters:
  spreadsheet: { title: 'Id of the spreadsheet: the part of its address after /d/' }
  sheet: { title: Name of the sheet, default: Sheet1 }
  url: { title: Address of the API, default: 'https://sheets.googleapis.com/v4' }
authentication: { oauth2: { use: client } }
base: '{url}'
check: { path: '/spreadsheets/{spreadsheet}', query: '{ fields: "spreadsheetId" }' }
operations:
  append:
    title: Adds a row below the table
    with:
      type: object
      required: [ values ]
      additionalProperties: false
      properties: { values: { type: array, minItems: 1, description: 'The cells of the row, from left to right' } }
    request:
      method: POST
      path: '/spreadsheets/{spreadsheet}/values/{sheet}:append'
      # Texts stay texts: a value that starts with `=` must not become a formula.
      query: '{ valueInputOption: "RAW", insertDataOption: "INSERT_ROWS" }'
      body: '{ values: [ .values ] }'
    idempotency: none
    response: '{ range: .updates.updatedRange }'
    examples:
      - with: { values: [ B-SP 17, Vogel Lifts ] }
        request: { method: POST, url: 'https://sheets.googleapis.com/v4/spreadsheets/https%3A%2F%2Fsystem.example.com/values/Sheet1:append', body: { values: [ [ B-SP 17, Vogel Lifts ] ] } }
        response: { spreadsheetId: 1jrC, tableRange: 'Sheet1!A1:B3', updates: { spreadsheetId: 1jrC, updatedRange: 'Sheet1!A4:B4', updatedRows: 1 } }
        output: { range: 'Sheet1!A4:B4' }
feeds:
  rows:
    title: Rows, with the first column as their key and the first row as the names of the columns
    every: PT5M
    request: { path: '/spreadsheets/{spreadsheet}/values/{sheet}' }
    # Rows without a key are left out. Of several rows with the same key, the first one counts.
    records: '(.values[0] // []) as $names | .values[1:] // [] | unique_by(.[0])[] | select((.[0] // "") != "") | { $names, cells: . }'
    map: '.names as $names | .cells as $cells | { id: $cells[0], row: ([ range($names | length) | { ($names[.]): $cells[.] } ] | add) }'
    emit: row.changed
    examples:
      - response: { range: 'Sheet1!A1:Z1000', majorDimension: ROWS, values: [ [ Plate, Company ], [ B-SP 17, Vogel Lifts ], [], [ M-XY 1 ] ] }
        records: [ { id: B-SP 17, row: { Plate: B-SP 17, Company: Vogel Lifts } }, { id: M-XY 1, row: { Plate: M-XY 1, Company: null } } ]
