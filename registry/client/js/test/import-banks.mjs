// Each known bank has a file in banks/, with the same three made-up transactions on days that leave the order of a date open.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { banks } from '../import/banks.js'
import { readExport } from '../import/index.js'

const folder = new URL('banks/', import.meta.url)
const fileOf = (name) => `${name.toLowerCase().match(/[a-z0-9]+/g).join('-')}.csv`

test('at least 40 banks are known, and each file has its row', () => {
  assert.ok(new Set(banks.map(({ name }) => name.replace(/ \(.*/, ''))).size >= 40)
  assert.deepEqual(readdirSync(folder).sort(), banks.map(({ name }) => fileOf(name)).sort())
})

for (const { name, ...facts } of banks) {
  test(`${name} needs no question about columns or signs`, async () => {
    const text = readFileSync(new URL(fileOf(name), folder), 'utf8')
    // Where several countries share a header, she is asked what only her country tells.
    const hers = { currency: facts.currency ? undefined : 'EUR', dateOrder: facts.dateOrder ? undefined : /\b03\/02/.test(text) ? 'mdy' : 'dmy' }
    const { parts: [{ questions, unread, sums, months }] } = await readExport([new Blob([text])], { answers: new Proxy({}, { get: () => hers }) })
    assert.deepEqual([questions.bank, questions.open, questions.unsure, questions.doubts, unread], [name, [], undefined, undefined, []])
    assert.deepEqual(sums.map(({ from, to, received, spent }) => [from, to, received, spent]),
      [['2026-03-02', '2026-03-05', '2000.40', '862.50']])
    const parties = months.get('2026-03').slice(0, 3).map((r) => r.creditorName ?? r.debtorName ?? r.remittanceInformationUnstructured)
    assert.deepEqual(parties.map((party) => /\w+/.exec(party)[0]), ['Bakery', 'Landlord', 'Werft'])
  })
}

const textOf = (name) => readFileSync(new URL(name, folder), 'utf8')
const read = async (text, options) => (await readExport([new Blob([text])], options)).parts[0]

test("a change of currency in Wise's history leaves in one and arrives in the other", async () => {
  const { sums } = await read(`${textOf('wise-history.csv').split('\n')[0]}
BALANCE-1,COMPLETED,NEUTRAL,2026-03-02,2026-03-02,0.50,EUR,Ana,100.00,EUR,Ana,86.00,GBP,0.86,`)
  assert.deepEqual(sums.map(({ currency, received, spent }) => `${currency} ${received} ${spent}`), ['EUR 0.00 100.50', 'GBP 86.00 0.00'])
})

test('better words change no id', async () => {
  const ids = async (text) => (await read(text, { answers: new Proxy({}, { get: () => ({ dateOrder: 'dmy' }) }) }))
    .months.get('2026-03').map(({ id }) => id)
  assert.deepEqual(await ids(textOf('wise.csv')), await ids(textOf('wise.csv').replace('TransferWise ID', 'ID')))
})

test("a known bank's amount replaces one that she has confirmed for an earlier file", async () => {
  const remembered = new Proxy({}, { get: () => ({ columns: { date: 0, amount: 5, currency: 6, text: 4 } }) })
  assert.deepEqual((await read(textOf('alior.csv'), { remembered })).sums.map(({ spent }) => spent), ['862.50'])
})

test("a known bank's second table needs no question about its sign", async () => {
  const { questions, count } = await read(`${textOf('comdirect.csv').trim()}
Buchungstag;Umsatztag;Vorgang;Referenz;Buchungstext;Umsatz in EUR\n18.03.2026;18.03.2026;Gutschrift;1;Aufladung;100,00`)
  assert.deepEqual([count, questions.doubts], [4, undefined])
})
