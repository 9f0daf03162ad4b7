// Each known bank has a file in banks/, with the same three made-up transactions on days that leave the order of a date
// open.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { banks } from '../banks.js'
import { readExport } from '../index.js'
import { forEveryLayout } from './import-answers.js'

const folder = new URL('banks/', import.meta.url)

// The name of a bank's sample file: "Wise (history)" has wise-history.csv.
const fileOf = (name) =>
  `${name
    .toLowerCase()
    .match(/[a-z0-9]+/g)
    .join('-')}.csv`

const textOf = (file) => readFileSync(new URL(file, folder), 'utf8')

/** Imports one file, and returns its part. */
async function read(text, options) {
  const { parts } = await readExport([new Blob([text])], options)
  return parts[0]
}

test('at least 40 banks are known, and each has exactly one sample file', () => {
  const withoutVariants = new Set(banks.map(({ name }) => name.replace(/ \(.*/, '')))
  assert.ok(withoutVariants.size >= 40, `only ${withoutVariants.size} banks are known`)
  assert.deepEqual(readdirSync(folder).sort(), banks.map(({ name }) => fileOf(name)).sort())
})

for (const { name, ...facts } of banks) {
  test(`${name} needs no question about columns or signs`, async () => {
    const text = textOf(fileOf(name))

    // If a header is used in several countries, the holder must give the currency and the date order.
    const answers = {}
    if (!facts.currency) answers.currency = 'EUR'
    if (!facts.dateOrder) answers.dateOrder = /\b03\/02/.test(text) ? 'mdy' : 'dmy'
    const { questions, unread, sums, months } = await read(text, { answers: forEveryLayout(answers) })

    assert.deepEqual(questions.bank, name)
    assert.deepEqual(questions.open, [])
    assert.equal(questions.unsure, undefined)
    assert.equal(questions.doubts, undefined)
    assert.deepEqual(unread, [])
    assert.deepEqual(
      sums.map(({ from, to, received, spent }) => [from, to, received, spent]),
      [['2026-03-02', '2026-03-05', '2000.40', '862.50']],
    )

    const parties = months
      .get('2026-03')
      .slice(0, 3)
      .map((r) => r.creditorName ?? r.debtorName ?? r.remittanceInformationUnstructured)
    assert.deepEqual(
      parties.map((party) => /\w+/.exec(party)[0]),
      ['Bakery', 'Landlord', 'Werft'],
    )
  })
}

test("a change of currency in Wise's history leaves in one and arrives in the other", async () => {
  const { sums } = await read(`${textOf('wise-history.csv').split('\n')[0]}
BALANCE-1,COMPLETED,NEUTRAL,2026-03-02,2026-03-02,0.50,EUR,Ana,100.00,EUR,Ana,86.00,GBP,0.86,`)
  assert.deepEqual(
    sums.map(({ currency, received, spent }) => `${currency} ${received} ${spent}`),
    ['EUR 0.00 100.50', 'GBP 86.00 0.00'],
  )
})

test("a known bank's choice of text columns changes no id", async () => {
  const idsOf = async (text) => {
    const { months } = await read(text, { answers: forEveryLayout({ dateOrder: 'dmy', sign: 'received' }) })
    return months.get('2026-03').map(({ id }) => id)
  }

  const known = textOf('wise.csv')
  const unknown = known.replace('TransferWise ID', 'ID')
  assert.deepEqual(await idsOf(known), await idsOf(unknown))
})

test("a known bank's amount replaces one that the holder has confirmed for an earlier file", async () => {
  const remembered = forEveryLayout({ columns: { date: 0, amount: 5, currency: 6, text: 4 } })
  const { sums } = await read(textOf('alior.csv'), { remembered })
  assert.deepEqual(
    sums.map(({ spent }) => spent),
    ['862.50'],
  )
})

test("a known bank's second table needs no question about its sign", async () => {
  const { questions, count } = await read(`${textOf('comdirect.csv').trim()}
Buchungstag;Umsatztag;Vorgang;Referenz;Buchungstext;Umsatz in EUR\n18.03.2026;18.03.2026;Gutschrift;1;Aufladung;100,00`)
  assert.equal(count, 4) // the sample's three, and the new one
  assert.equal(questions.doubts, undefined)
})
