// Tests that no cell of the wallet's CSV can become a spreadsheet formula. The Go code runs the same vectors.
import { doesNotMatch, strictEqual } from 'node:assert'
import { readFileSync } from 'node:fs'
import { csvLine } from '../page/model/export.js'

const vectors = JSON.parse(readFileSync(new URL('../../../internal/table/testdata/text.json', import.meta.url), 'utf8'))
for (const [cell, want] of vectors) {
  const line = csvLine(['first', cell])
  strictEqual(line, `"first","${want.replaceAll('"', '""')}"\r\n`)

  // Some spreadsheets split a line at semicolons or tabs.
  for (const piece of line.split(/[;\t\r\n]/)) doesNotMatch(piece, /^[\s"]*[=+@-]/)
}
