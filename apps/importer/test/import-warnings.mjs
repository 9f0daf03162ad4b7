// Tables that look ordinary and are not: each is read rightly, or gets a question.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readExport } from '../index.js'
import { Known } from '../known.js'
import { answering, forEveryLayout } from './import-answers.js'

/** Imports a table. `kinds` has the kind of each unanswered doubt. */
async function read(lines, answers) {
  const options = { answers: forEveryLayout({ sign: 'received', currency: 'EUR', ...answers }) }
  const { parts } = await readExport([new Blob([lines.join('\n')])], options)
  const [part] = parts
  const records = [...part.months.values()].flat()
  const doubts = (part.questions.doubts ?? []).filter(({ answer }) => !answer)
  return {
    part,
    records,
    doubts,
    amounts: records
      .map(({ transactionAmount: { amount, currency } }) => amount + currency.replace('EUR', ''))
      .join(' '),
    kinds: doubts.map(({ kind }) => kind).join(' '),
  }
}

/** Imports a table with this choice for its first doubt. */
async function readWithChoice(lines, choice) {
  const { doubts } = await read(lines)
  return read(lines, { settled: { [doubts[0].id]: choice } })
}

/** `question` is empty, or has the kind of the one doubt and the answer to give, such as "unit=whole". */
async function assertImport(lines, wantAmounts, question, answers) {
  const [wantKinds, choice] = question.split('=')
  const { amounts, kinds } = await read(lines, answers)
  assert.deepEqual({ lines, amounts, kinds }, { lines, amounts: choice ? '' : wantAmounts, kinds: wantKinds })
  if (choice) assert.equal((await readWithChoice(lines, choice)).amounts, wantAmounts)
}

const purchases = ['Date,Text,Amount', '2026-03-02,Tea,-5.10', '2026-03-03,Inn,-18.00']

test('a table of payments above the header is asked about, and changes no other id', async () => {
  const lines = ['Entered,Description,Debit,Credit', '2026-03-01,Repayment,,90.00', ...purchases]
  await assertImport(lines, '-5.10 -18.00 90.00', 'row=payment')
  await assertImport(['Pending transactions', ...lines], '-5.10 -18.00', '')

  const alone = await read(purchases)
  assert.deepEqual((await readWithChoice(lines, 'payment')).records.slice(0, 2), alone.records)
  assert.deepEqual((await readWithChoice(lines, 'balance')).records, alone.records)
})

test('another row above the header that may be a payment gets a question, and can be kept', async () => {
  for (const above of ['2026-03-01,Cab,-9.00', '7,2026-03-01,Cab,-9.00', 'Who,When,Sum\nCab,2026-03-01,-9.00']) {
    await assertImport([above, ...purchases], '-5.10 -18.00', 'row=balance')
    assert.match((await readWithChoice([above, ...purchases], 'payment')).amounts, /-9\.00/)
  }
})

test('an ordinary title with a date and a number gets no question', async () => {
  for (const title of [
    'Due on,2026-04-01,80.00',
    '2026-03-01,Opening balance,80.00',
    'Account,4711,Printed,2026-04-01',
    'Account,As of,Balance\nSavings,2026-04-01,80.00',
  ]) {
    await assertImport([title, ...purchases], '-5.10 -18.00', '')
  }
})

test('a column of account numbers names no party, and gives way to the words', async () => {
  for (const header of ['Date,Payee,Caption,Amount', 'Date,Payee,Name,Amount', 'Date,Number,Caption,Amount']) {
    const { records } = await read([
      header,
      '2026-03-02,NL91ABNA0417164300,Tea,-5.10',
      '2026-03-03,GB29 NWBK 6016 1331 9268 19,Inn,-18.00',
    ])
    const words = records.map((record) => record.creditorName ?? record.remittanceInformationUnstructured)
    assert.deepEqual(words, ['Tea', 'Inn'], header)
  }
})

test('a shop with digits in its name stays the party', async () => {
  const { records } = await read(['Date,Payee,Amount', '2026-03-02,76,-5.10', '2026-03-03,BP 20411,-18.00'])
  assert.deepEqual(
    records.map(({ creditorName }) => creditorName),
    ['76', 'BP 20411'],
  )
})

const wholeRows = ['2026-03-02,Tea,-510', '2026-03-03,Inn,-1800', '2026-03-04,Interest,7']

test('a heading that names cents is believed, with the minor unit of each currency', async () => {
  for (const heading of ['Amount (cents)', 'amount_minor', 'amountInCents', 'Betrag in Cent']) {
    await assertImport([`Date,Text,${heading}`, ...wholeRows], '-5.10 -18.00 0.07', '')
  }

  const lines = ['Date,Text,Amount in minor units', wholeRows[0]]
  await assertImport(lines, '-510JPY', '', { currency: 'JPY' })
  await assertImport(lines, '-0.51KWD', '', { currency: 'KWD' })
  await assertImport(['Date,Text,Amount (dollars and cents)', ...purchases.slice(1)], '-5.10 -18.00', '')
})

test('amounts without decimals get a question, unless that is usual in their currency', async () => {
  const lines = ['Date,Text,Amount', ...wholeRows]
  await assertImport(lines, '-510.00 -1800.00 7.00', 'unit=whole')
  await assertImport(lines, '-510.00HUF -1800.00HUF 7.00HUF', '', { currency: 'HUF' })
  assert.equal((await readWithChoice(lines, 'cents')).amounts, '-5.10 -18.00 0.07')
})

/** A table with one payment for each of these ends of a row. */
const tableOf = (headings, ...ends) => [
  `Date,Text,${headings}`,
  ...ends.map((end, i) => `2026-03-0${i + 2},Shop ${i},${end}`),
]

test('a heading that names both units does not divide round amounts', async () => {
  for (const heading of ['Amount (dollars and cents)', 'Amount in pounds & pence', 'Betrag Euro/Cent']) {
    await assertImport(tableOf(heading, '-70', '-20'), '-70.00 -20.00', '')
  }
})

test('named cents stay cents beside some decimals', async () => {
  await assertImport(tableOf('Amount (cents)', '-510.0', '-1800.00'), '-5.10 -18.00', '')
  await assertImport(tableOf('Amount (cents)', '-510', '-1800', '-70', '-2.5'), '-5.10 -18.00 -0.70 -0.025', '')

  const withFees = tableOf('Amount (cents),Fee', '-510,-0.30', '-1800,-1.00')
  assert.equal((await readWithChoice(withFees, 'fee')).amounts, '-5.10 -18.00 -0.30 -1.00')
})

test('amounts without decimals get their question however the sign is written', async () => {
  for (const amount of ['(510)', '−510', '510-', '510 DR']) {
    await assertImport(tableOf('Amount', amount), '-510.00', 'unit=whole')
  }
})

test("the holder is asked if only the account's amount has the sign", async () => {
  const lines = tableOf('Amount,Currency,Amount in EUR', '5.10,EUR,-5.10', '20.00,USD,-18.00', '9.00,USD,8.00')
  assert.equal((await read(lines)).kinds, 'column')
  assert.equal((await readWithChoice(lines, 'amount')).amounts, '-5.10 -18.00 8.00')
})

const abroad = ['Date,Text,Amount,Local amount', '2026-03-02,Tea,-5.10 EUR,5.10', '2026-03-03,Inn,-20.00 USD,18.00']

test("a purchase abroad takes the account's amount from a second column", async () => {
  const tables = [
    abroad,
    ['Date,Text,Amount,Currency,Amount in EUR', '2026-03-02,Tea,-5.10,EUR,', '2026-03-03,Inn,-20.00,USD,-18'],
    [
      'Date,Text,Amount,Currency,Local amount,Local currency',
      '2026-03-02,Tea,-4.40,GBP,-5.10,EUR',
      '2026-03-03,Inn,-20.00,USD,-18.00,EUR',
    ],
  ]
  for (const lines of tables) {
    await assertImport(lines, '-5.10 -18.00', 'conversion=converted')
    assert.match((await readWithChoice(lines, 'original')).amounts, /-20\.00USD/)
  }
})

test('an account with a balance in each currency keeps its foreign amounts', async () => {
  const lines = [
    'Date,Text,Amount,Currency,Amount in EUR,Balance',
    '2026-03-02,Tea,-5.10,EUR,-5.10,70.00',
    '2026-03-03,Inn,-20.00,USD,-18.00,300.00',
    '2026-03-04,Cab,-10.00,USD,-9.00,290.00',
  ]
  await assertImport(lines, '-5.10 -20.00USD -10.00USD', '')
})

test('a corrected import lists the records that were stored in the wrong unit or currency', async () => {
  for (const { lines, wrong, right, count } of [
    { lines: ['Date,Text,Amount', ...wholeRows], wrong: 'whole', right: 'cents', count: 3 },
    { lines: abroad, wrong: 'original', right: 'converted', count: 1 },
  ]) {
    const known = new Known()
    const earlier = await readWithChoice(lines, wrong)
    known.add({ shape: 'transaction', month: '2026-03', source: 'bank' }, earlier.records)

    const { part } = await readWithChoice(lines, right)
    assert.equal(known.compare([part]).counts.get(part).lacking.length, count, right)
  }
})

const wordsOf = ({ creditorName, remittanceInformationUnstructured: text }) => [creditorName, text].join('/')

test('a column that few rows fill takes the words of no row away', async () => {
  const rare = ['Ida', 'Max', 'Eva', 'Tom']
  for (const shops of [
    ['Bakery', 'Grocer', 'Pharmacy'],
    ['Bakery', 'Grocer', 'Pharmacy', 'Cinema', 'Florist', 'Butcher', 'Barber'],
  ]) {
    const shopOf = (i) => shops[i % shops.length]
    const rows = Array.from({ length: 74 }, (_, i) => `2026-03-02,${shopOf(i)},-${i + 1}.50,${rare[i] ?? ''}`)
    for (const heading of ['Remark', 'Notes', 'Memo', 'Payee']) {
      const lines = [`Date,Caption,Amount,${heading}`, ...rows]
      const { records } = await answering(['booked'], async (settled) => {
        const result = await read(lines, { settled })
        return { ...result, questions: result.part.questions }
      })
      assert.equal(records.length, 74, heading)
      for (const [i, record] of records.entries()) {
        assert.match(wordsOf(record), new RegExp(i < rare.length ? `${shopOf(i)}|${rare[i]}` : shopOf(i)), heading)
      }
    }
  }
})

test('a cell that says that a payment has failed is asked about under any heading', async () => {
  const others = Array.from({ length: 14 }, (_, i) => `2026-10-01,Tea,-0.00,Cup ${i}`)
  for (const heading of ['Notes', 'Comment', 'Memo', 'Description', 'Type', 'Card', 'Other']) {
    for (const word of ['Bounced', 'Declined']) {
      for (const more of [[], ['2026-10-16,Inn,-18.00,'], others]) {
        const lines = [`Date,Merchant,Amount,${heading}`, `2026-10-17,City Gym,-45.00,${word}`, ...more]
        assert.equal((await read(lines)).doubts[0]?.text, word, lines.join('\n'))
        assert.equal((await readWithChoice(lines, 'unbooked')).records.length, more.length)
      }
    }
  }
})

test('a word that can mean a failure is asked about if it marks a few rows, also as a note', async () => {
  for (const heading of ['Notes', 'Comment', 'Other']) {
    for (const word of ['Returned', 'NSF', 'Rückläufer']) {
      const rows = ['2026-10-15,Inn,-18.00,', '2026-10-16,Cab,-9.00,', `2026-10-17,City Gym,-45.00,${word}`]
      const lines = [`Date,Merchant,Amount,${heading}`, ...rows]
      assert.equal((await read(lines)).doubts[0]?.text, word, heading)
      assert.equal((await readWithChoice(lines, 'unbooked')).records.length, 2)
      assert.equal((await readWithChoice(lines, 'booked')).records.length, 3)
    }
  }
})

test('a note that cannot mean a failure gets no question', async () => {
  for (const word of ['birthday', 'Geschenk für Oma']) {
    const rows = ['2026-10-15,Inn,-18.00,', '2026-10-16,Cab,-9.00,', `2026-10-17,Florist,-45.00,${word}`]
    const { records, doubts } = await read(['Date,Merchant,Amount,Notes', ...rows])
    assert.deepEqual({ count: records.length, doubts }, { count: 3, doubts: [] })
  }
})

test('varied notes are kept, and get no question', async () => {
  const { records } = await read([
    'Date,Merchant,Amount,Notes',
    '2026-10-15,Inn,-18.00,Lunch',
    '2026-10-16,Cab,-9.00,',
    '2026-10-17,Florist,-45.00,Birthday',
    '2026-10-18,Cab,-9.00,Airport',
  ])
  assert.deepEqual(records.map(wordsOf), ['Inn/Lunch', 'Cab/', 'Florist/Birthday', 'Cab/Airport'])
})

test('a row with neither a date nor an amount is a title, and a row with one of them is reported', async () => {
  for (const [row, want] of [
    ['4111 **** **** 1234', []],
    ['4111XXXXXXXX1234,Ana Lopez,', []],
    ['4111 **** **** 1234,Cab,-9.00', ['date']],
    ['2026-03-04,Cab,', ['amount']],
    ['2026-13-45,Cab,nine', ['date']],
  ]) {
    const { part, amounts } = await read(purchases.toSpliced(2, 0, row))
    const reasons = part.unread.map(({ reason }) => reason)
    assert.deepEqual({ row, amounts, reasons }, { row, amounts: '-5.10 -18.00', reasons: want })
  }
})
