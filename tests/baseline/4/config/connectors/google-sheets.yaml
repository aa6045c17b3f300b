# Spreadsheets: Google Sheets API 4 (https://developers.google.com/workspace/sheets/api/reference/rest/v4/spreadsheets.values).
# Ran against: recorded examples only.
# Share the spreadsheet with a service account. Secret: as for `google-calendar`, with the host sheets.googleapis.com and the scope
# https://www.googleapis.com/auth/spreadsheets.
# The sheet is read in one response, so that sorting it meanwhile loses no row: up to 50,000 rows and 16 MiB. `Sheet1!A3:F` reads only these columns,
# with their names in row 3. A name that looks like a cell needs quotes: 'Q1'.
kind: connector
name: google-sheets
version: 2
title: Google Sheets
parameters:
  spreadsheet: { title: 'Id of the spreadsheet: the part of its address after /d/' }
  sheet: { title: Name of the sheet, default: Sheet1 }
  url: { title: Address of the API, default: 'https://sheets.googleapis.com/v4' }
authentication: { oauth2: { use: client } }
base: '{url}'
limits: { timeout_ms: 60000 }
check: { path: '/spreadsheets/{spreadsheet}/values/{sheet}', query: '{ fields: "range" }' }
check_passed: .range != null
errors:
  - when: |
      ($status == 400 and (.error.message | test("Unable to parse range|exceeds grid limits")))
      or (.range != null and ($parameters.sheet | test("^[A-Za-z]{1,3}[0-9]+$")) and (.range | ascii_upcase | endswith("!" + ($parameters.sheet | ascii_upcase))))
    type: no-such-sheet
    message: Write the name of the sheet as on its tab, in single quotes.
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
    result: { type: object, properties: { range: { type: string } } }
    examples:
      - with: { values: [ B-SP 17, Vogel Lifts ] }
        request: { method: POST, url: 'https://sheets.googleapis.com/v4/spreadsheets/https%3A%2F%2Fsystem.example.com/values/Sheet1:append', body: { values: [ [ B-SP 17, Vogel Lifts ] ] } }
        response: { spreadsheetId: 1jrC, tableRange: 'Sheet1!A1:B3', updates: { spreadsheetId: 1jrC, updatedRange: 'Sheet1!A4:B4', updatedRows: 1 } }
        output: { range: 'Sheet1!A4:B4' }
feeds:
  rows:
    title: Rows, with the first column as their key and the first row as the names of the columns
    every: PT5M
    request: { path: '/spreadsheets/{spreadsheet}/values/{sheet}', query: '{ prettyPrint: false }' }
    errors:
      - { when: '$status == 200 and (type != "object" or (.range // .values) == null)', type: unexpected-response, message: The response is not a sheet. Check the address. }
      - when: '$status == 200 and (.values[0] == [] or (.values[0][0] | IN("#REF!", "#N/A", "#ERROR!")))'
        type: no-column-names
        message: The first row is empty or shows the error of a formula. It must have the names of the columns.
    # Rows without a key are left out. Of several rows with the same key, the first one counts, so it comes last.
    records: '(.values[0] // []) as $names | .values[1:] // [] | reverse[] | select((.[0] // "") != "") | { $names, cells: . }'
    map: '.names as $names | .cells as $cells | { id: $cells[0], row: ([ range($names | length) | { ($names[.]): $cells[.] } ] | add) }'
    emit: row.changed
    examples:
      - response: { range: 'Sheet1!A1:Z1000', majorDimension: ROWS, values: [ [ Plate, Company ], [ B-SP 17, Vogel Lifts ], [], [ M-XY 1 ] ] }
        records: [ { id: M-XY 1, row: { Plate: M-XY 1, Company: null } }, { id: B-SP 17, row: { Plate: B-SP 17, Company: Vogel Lifts } } ]
      - { response: { range: 'Sheet1!A1:Z1000', values: [ [ '#REF!' ] ] }, error: no-column-names }
      - { status: 400, response: { error: { code: 400, message: 'Unable to parse range: Sheet1' } }, error: no-such-sheet }
