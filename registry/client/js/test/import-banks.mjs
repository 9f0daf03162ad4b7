// Each known bank has a file in banks/, with the same three made-up transactions on days that leave the order of a date open.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { banks } from '../import/banks.js'
import { readExport } from '../import/index.js'

const folder = new URL('banks/', import.meta.url)
const fileOf = (name) => `${name.toLowerCase().match(/[a-z0-9]+/g).join('-')}.csv`

test('at least 40 banks are known, and each file has its row', () => {
  assert.ok(new Set(banks.map(([name]) => name.replace(/ \(.*/, ''))).size >= 40)
  assert.deepEqual(readdirSync(folder).sort(), banks.map(([name]) => fileOf(name)).sort())
})

for (const [name, , facts] of banks) {
  test(`${name} needs no question about columns or signs`, async () => {
    const text = readFileSync(new URL(fileOf(name), folder), 'utf8')
    // Where several countries share a header, she is asked what only her country tells.
    const hers = { currency: facts.currency ? undefined : 'EUR', dateOrder: facts.dateOrder ? undefined : /\b03\/02/.test(text) ? 'mdy' : 'dmy' }
    const { parts: [{ questions, unread, sums }] } = await readExport([new Blob([text])], { answers: new Proxy({}, { get: () => hers }) })
    assert.deepEqual([questions.bank, questions.open, questions.unsure, questions.doubts, unread], [name, [], undefined, undefined, []])
    assert.deepEqual(sums.map(({ from, to, received, spent }) => [from, to, received, spent]),
      [['2026-03-02', '2026-03-05', '2000.40', '862.50']])
  })
}
