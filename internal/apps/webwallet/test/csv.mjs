// The wallet's CSV stays text, by the same vectors as in Go.
import { doesNotMatch, strictEqual } from 'node:assert'
import { readFileSync } from 'node:fs'
import { csvLine } from '../page/model/export.js'

const vectors = JSON.parse(readFileSync(new URL('../../../plumbing/table/testdata/text.json', import.meta.url), 'utf8'))
for (const [cell, want] of vectors) {
  const line = csvLine(['first', cell])
  strictEqual(line, `"first","${want.replaceAll('"', '""')}"\r\n`)

  for (const piece of line.split(/[;\t\r\n]/)) doesNotMatch(piece, /^[\s"]*[=+@-]/)
}
