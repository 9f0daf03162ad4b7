// Tests how the import of a bank's table pairs amounts with currencies, tells balances from payments, and finds the
// header.
//
// A doubt is a question to the holder about what the file leaves open.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readExport } from '../index.js'
import { camtFile, xlsxFile } from './formats.js'
import { answering, forEveryLayout } from './import-answers.js'

/**
 * Imports a file, which may be given as lines, and requires that every row is read. In the result, `amounts` lists the
 * amounts, such as "-5 -20USD" (EUR is omitted), and `doubtKinds` the kinds of the doubts.
 */
async function read(content, overrides = {}) {
  const answers = { sign: 'received', currency: 'EUR', ...overrides }
  const file = new Blob([Array.isArray(content) ? content.join('\n') : await content])
  const { parts } = await readExport([file], { answers: forEveryLayout(answers) })
  const [part] = parts
  const records = [...part.months.values()].flat()
  const doubts = part.questions.doubts ?? []

  assert.deepEqual(part.unread, [])
  return {
    ...part,
    records,
    doubts,
    amounts: records
      .map(({ transactionAmount: { amount, currency } }) => Number(amount) + currency.replace('EUR', ''))
      .join(' '),
    doubtKinds: doubts.map(({ kind }) => kind).join(' '),
  }
}

/** Reads a file with one choice for its last doubt. */
async function readWithChoice(content, choice) {
  const { doubts } = await read(content)
  const { id } = doubts.at(-1)
  return read(content, { settled: { [id]: choice } })
}

/** A table whose rows get a date and a text. */
const table = (header, ...rows) => [
  `Date,Text,${header}`,
  ...rows.map((row, i) => `2026-03-0${i + 1},Shop ${'ABCD'[i]},${row}`),
]

test('headings or balances pair an amount with its currency', async () => {
  const cases = [
    { want: '-5 -18', lines: ['Currency amount,Rate,Currency,Amount', '-5,1,EUR,-5', '-20,0.90,USD,-18'] },
    { want: '-5 -18', lines: ['Amount,Currency,Foreign amount', '-5,,', '-18,USD,-20.00'] },
    { want: '-18', lines: ['Amount,Currency,Foreign amount', '-18,USD,-20.00'] },
    { want: '-5 -18', lines: ['Amount (EUR),Currency', '-5,EUR', '-18,USD'] },
    { want: '-5 -18', lines: ['Amount,Currency', '-5,', '-18,20.00 USD'] },
    { want: '5 -18', lines: ['Sum,Currency,Debit,Credit', '5,EUR,,5', '20,USD,18,'] },
    { want: '-5 -18 -1', lines: ['Amount,Currency,Balance', '-5,EUR,95', '-18,USD,77', '-1,EUR,76'] },
    {
      want: '-5 -18 -1',
      lines: ['Amount,Currency,Other,Balance', '-5,EUR,-5.00,95', '-20,USD,-18.00,77', '-1,EUR,-1.00,76'],
    },
    {
      want: '-5 -18',
      lines: [
        'Transaction amount,Transaction currency,Billing amount EUR,Balance',
        '-5,EUR,-5.00,95',
        '-20,USD,-18.00,77',
      ],
    },
    { want: '-5 -18', lines: ['Amount,Currency,Billed', '-5,EUR,-5', '-20,USD,-18'] },
    { want: '-5 -18CHF', lines: ['Amount,Currency,Local amount,Local currency', '-5,EUR,-5,EUR', '-18,CHF,-20,USD'] },
    { want: '-5 -20USD', lines: ['Amount,Currency,Receipt', '-5,EUR,4711', '-20,USD,4712'] },
    {
      want: '-5 -20USD -1 -2USD',
      lines: ['Amount,Currency,Balance', '-5,EUR,95', '-20,USD,30', '-1,EUR,94', '-2,USD,28'],
    },
  ]

  for (const { want, lines } of cases) {
    const { amounts, doubtKinds } = await read(table(...lines))
    assert.deepEqual(amounts, want, lines[0])
    assert.equal(doubtKinds, '', lines[0])
  }
})

test('an ambiguous currency is asked about with an example, and gives no records until it is answered', async () => {
  const files = [
    table('Amount,Currency,Other', '-5,EUR,-5', '-18,USD,-20'),
    table('Amount,Currency,Rate', '-5,EUR,', '-18,USD,0.90'),
    table('Amount,Currency,Rate', '-5,EUR,', '-18,USD,1 USD = 0.90 EUR'),
    table('Amount,Pénznem', '-5,EUR', '-18,USD'),
  ]

  for (const file of files) {
    const { count, doubts } = await read(file)
    assert.deepEqual(
      [count, ...doubts.map(({ currency, text }) => `${currency} ${text}`)],
      [0, 'USD 2026-03-02 · Shop B · -18'],
      file[0],
    )
    assert.equal((await readWithChoice(file, 'no')).amounts, '-5 -18', file[0])

    // If the amount is the shop's, a second amount is the account's.
    const wantAfterYes = file[0].endsWith('Other') ? '-5 -20' : '-5 -18USD'
    const afterYes = await answering(['yes', 'amount', 'converted'], (settled) => read(file, { settled }))
    assert.equal(afterYes.amounts, wantAfterYes, file[0])
  }
})

test('a currency whose rows are converted only in part may be that of the account', async () => {
  assert.equal(
    (await read(table('Amount,Currency,Original amount', '-5,EUR,', '-18,USD,-310', '-7,USD,'))).doubtKinds,
    'currency',
  )
})

test('a file that overrules the given currency says so', async () => {
  const files = [
    table('Amount,Currency', '-5,EUR'),
    table('Amount', '-5 €'),
    camtFile([{ entries: [{ day: 1, amount: -5 }] }]),
  ]

  for (const file of files) {
    const { notes } = await read(file, { currency: 'SEK' })
    assert.deepEqual(
      notes.map(({ kind, text }) => `${kind} ${text}`),
      ['currency EUR'],
    )
  }
})

const payments = ['2026-03-02,Tea,-5', '2026-03-02,Rent,-70', '2026-03-04,Wages,200']

/** A table with the three payments, and further lines above and below them. */
const paymentsBetween = (above, below) => ['Date,Text,Amount', ...above, ...payments, ...below]

test('a balance or a total that the arithmetic proves needs no warning', async () => {
  const files = [
    paymentsBetween(['2026-03-01,Opening balance,100'], ['2026-03-31,Closing balance,225']),
    paymentsBetween([], ['Total,,125']),
    paymentsBetween([], ['2026-03-31,Total,125']),
    paymentsBetween([], [',Yhteensä,-75']),
    paymentsBetween([], ['Printed on,2026-04-01', '0800 123 456']),
  ]

  for (const file of files) {
    const { amounts, doubtKinds } = await read(file)
    assert.equal(amounts, '-5 -70 200', file.at(-1))
    assert.equal(doubtKinds, '', file.at(-1))
  }
})

test('a row that is left out only for its label is asked about, and can be kept', async () => {
  const cases = [
    { above: [], below: ['2026-03-31,Closing balance,-125'], want: '-5 -70 200 -125' },
    { above: ['2026-03-01,Amount owed from last statement,-200'], below: [], want: '-200 -5 -70 200' },
    { above: [], below: [',Total,-40'], want: '-5 -70 200 -40' },
    { above: [], below: ['Limit,,900'], want: '-5 -70 200 900' },
    { above: [], below: Array(7).fill('2026-03-31,Closing balance,-1'), want: `-5 -70 200${' -1'.repeat(7)}` },
  ]

  for (const { above, below, want } of cases) {
    assert.equal((await read(paymentsBetween(above, below))).count, 0)
    const { amounts, doubtKinds } = await readWithChoice(paymentsBetween(above, below), 'balance')
    assert.equal(amounts, '-5 -70 200')
    assert.equal(doubtKinds, 'row')
    assert.deepEqual((await readWithChoice(paymentsBetween(above, below), 'payment')).amounts, want)
  }
})

test('a payment that is called a balance counts if it moves the running balance', async () => {
  const { amounts, doubtKinds } = await read([
    ...table('Amount,Balance', '-5,95', '-15,80'),
    '2026-03-09,Closing balance,-80,0',
  ])
  assert.equal(amounts, '-5 -15 -80')
  assert.equal(doubtKinds, '')
})

test('a debt that is carried forward under unknown words is shown', async () => {
  assert.equal(
    (await readWithChoice(paymentsBetween(['2026-03-01,Edellinen lasku,-200'], []), 'balance')).amounts,
    '-5 -70 200',
  )
})

test('a row without a booking date is pending, unless balances include it or dates are printed once a day', async () => {
  const cases = [
    // `days` has the day of March of each record, and `doubts` the kinds of the doubts.
    { file: paymentsBetween([',Kiosk,-4'], []), days: '2 2 4', doubts: '' },
    { file: table('Amount,BookDate', '-5,2026-03-02', '-4,'), days: '1', doubts: '' },
    { file: [...table('Amount,Balance', '-5,95', '-15,80'), ',Kiosk,-4,76'], days: '1 2 2', doubts: '' },
    { file: [...table('Amount,Balance', '-5,95', '-15,80'), ',Kiosk,-4,11'], days: '1 2', doubts: '' },
    {
      file: ['Opening balance,100.00', 'Closing balance,221.00', ...paymentsBetween([], [',Kiosk,-4'])],
      days: '2 2 4 4',
      doubts: '',
    },
    {
      file: ['Date,Text,Amount', '2026-03-02,Tea,-5', ',Rent,-70', '2026-03-04,Wages,200', ',Kiosk,-4'],
      days: '2 2 4 4',
      doubts: 'undated undated',
      choice: 'booked',
    },
    {
      file: paymentsBetween(['2026-03-01,Gym,-9', ',Bus,-2'], [',Kiosk,-4']),
      days: '1 2 2 4',
      doubts: 'undated undated',
    },
    { file: [...table('Amount', '-5', '-15'), ',Kiosk,-4'], days: '1 2', doubts: 'undated' },
  ]

  for (const { file, days, doubts, choice = 'unbooked' } of cases) {
    const { records, doubtKinds } = await answering([choice], (settled) => read(file, { settled }))
    assert.deepEqual(records.map(({ bookingDate }) => bookingDate.at(-1)).join(' '), days, file.join('\n'))
    assert.deepEqual(doubtKinds, doubts, file.join('\n'))
  }
})

test('the table is found below a title, under two rows of headings, and above a footer', async () => {
  const prose = Array(80).fill('Small print')
  const debitCreditRows = ['2026-03-02,Tea,5,', '2026-03-02,Rent,70,', '2026-03-04,Wages,,200']
  const files = [
    [...prose, ...paymentsBetween([], prose)],
    ['Due date,Amount due', '2026-04-15,33.00', ...paymentsBetween([], [])],
    ['Date,Text,Amount,', ',,Debit,Credit', ...debitCreditRows],
    ['Booking,Payment,Money,Money', 'date,details,out,in', ...debitCreditRows],
    ['Date,Text,,', ',,Debit,Credit', ...debitCreditRows],
    [...prose, 'Jääk,2026-03-01,33.00', 'Päev,Selgitus,Välja,Sisse', ...debitCreditRows, ...prose],
    [
      'Date,Text,Amount,',
      ',,Debit,Credit',
      debitCreditRows[0],
      'Date,Text,Amount,',
      ',,Debit,Credit',
      ...debitCreditRows.slice(1),
    ],
  ]

  for (const file of files) {
    for (const content of [file, xlsxFile({ sheet: file.map((line) => line.split(',')) })]) {
      assert.equal((await read(content)).amounts, '-5 -70 200', [...new Set(file)].join('\n'))
    }
  }
})

test('a workbook whose table is not found is refused with no_table', async () => {
  // The date is a bare serial number, without a date format.
  await assert.rejects(read(xlsxFile({ sheet: [[46_083, 'Tea', -5]] })), { reason: 'no_table' })
})

test('the text tells payments apart, and shops that repeat stay', async () => {
  const texts = async (header, ...rows) => {
    const { records } = await read([`Date,Amount,${header}`, ...rows.map((row) => `2026-03-02,-5,${row}`)])
    return records.map((record) => record.remittanceInformationUnstructured).join()
  }

  assert.equal(await texts('Description,Details', 'Card payment,Bakery', 'Direct debit,Gym'), 'Bakery,Gym')
  assert.equal(await texts('Description,Full description', 'Osto,Bakery', 'Osto,Inn', 'Siirto,Gym'), 'Bakery,Inn,Gym')
  assert.equal(
    await texts('Description,Reference', 'Inn,Bill 1', 'Inn,Bill 2', 'Gym,Bill 3', 'Gym,Bill 4'),
    'Inn,Inn,Gym,Gym',
  )
})

test('a booked CAMT entry may have only a value date', async () => {
  const { records } = await read(camtFile([{ entries: [{ day: 2, amount: -5 }] }]).replaceAll('BookgDt', 'ValDt'))
  assert.deepEqual(
    records.map(({ bookingDate }) => bookingDate),
    ['2026-03-02'],
  )
})

// A table with running balances, 26.00 of debits and 900.00 of credits, between further lines.
const newestFirst = (above, below) => [
  'Date,Text,Debit,Credit,Balance',
  ...above,
  '2026-03-18,Cafe,6.00,,1874.00',
  '2026-03-17,Grocer,20.00,,1880.00',
  '2026-03-15,Wages,,900.00,1900.00',
  ...below,
]

test('totals of debits and credits are proved, with or without a date or a pending row', async () => {
  for (const date of ['2026-03-31', '']) {
    for (const above of [[], ['2026-03-19,Taxi,9.00,,']]) {
      const file = newestFirst(above, [`${date},Total debits,26.00,,`, `${date},Total credits,,900.00,`])
      const { count, doubtKinds, sums, leftOut } = await read(file)
      const totals = leftOut.find(({ reason }) => reason === 'no_transaction')?.count
      assert.equal(count, 3, file.join('\n'))
      assert.equal(doubtKinds, '', file.join('\n'))
      assert.equal(sums[0].confirmed, true, file.join('\n'))
      assert.equal(totals, 2, file.join('\n'))
    }
  }

  // A total that does not add up is asked about, and can be kept as a fourth payment.
  assert.equal((await readWithChoice(newestFirst([], ['2026-03-31,Total debits,27.00,,']), 'payment')).count, 4)
})

test('a row outside the balances is asked about, and is not confirmed', async () => {
  const file = newestFirst([], ['2026-03-14,Total Wine,31.00,,'])
  assert.equal((await read(file)).count, 0)
  const { count, doubts, sums } = await readWithChoice(file, 'payment')
  assert.equal(count, 4)
  assert.deepEqual(
    doubts.map(({ row }) => row),
    [5],
  )
  assert.equal(sums[0].confirmed, false)

  const withoutRow = await readWithChoice(file, 'balance')
  assert.equal(withoutRow.count, 3)
  assert.equal(withoutRow.sums[0].confirmed, true)
})

test('the balances of one account do not confirm another', async () => {
  const { sums } = await read(table('Amount,Balance,Account', '-5,95,1', '-15,80,1', '-7,,2'))
  assert.equal(sums[0].confirmed, false)
})

test('a title that speaks of dates and amounts is no header', async () => {
  const rows = ['2026-03-02,2026-03-03,Tea,5.00,', '2026-03-04,2026-03-05,Wages,,200.00']
  const headers = [
    ['Transaction,Value,Transaction,Money,Money', 'Date,Date,Details,Out,In'],
    ['Päev,Väärtus,Selgitus,Välja,Sisse'],
    [],
  ]

  for (const header of headers) {
    for (const gap of [['Small print'], []]) {
      const file = ['Statement of all transactions, by date, amount and description', ...gap, ...header, ...rows]
      for (const columns of [undefined, { date: 0, text: 2, debit: 3, credit: 4 }]) {
        assert.equal((await read(file, { columns })).amounts, '-5 200', file.join('\n'))
      }
    }
  }
})

test('of two amounts, that of the account is taken, unless the holder chooses the other', async () => {
  const rows = ['-5.00,EUR,1,-5.00,EUR', '-20.00,USD,0.90,-18.00,EUR']
  const sameHeadings = table('Amount,Currency,Rate,Amount,Currency', ...rows)
  const files = [
    table('Amount,Currency,Rate,Billing Amount,Billing Currency', ...rows),
    sameHeadings,
    [',,Foreign,,,Account,', ...sameHeadings],
    table('Amount,Currency,Rate,Amount in EUR', ...rows.map((row) => row.slice(0, -4))),
  ]

  for (const file of files) {
    const { amounts, doubtKinds, records, questions } = await read(file, { currency: undefined })
    assert.equal(amounts, '-5 -18', file[0])
    assert.equal(doubtKinds, '', file[0])
    assert.deepEqual((await read(file, questions.answers)).records, records, file[0])

    // The holder chooses the shop's amount and currency instead.
    const columns = { date: 0, text: 1, amount: 2, currency: 3 }
    const inShopCurrency = await answering(['original', 'ignore'], (settled) => read(file, { columns, settled }))
    assert.equal(inShopCurrency.amounts, '-5 -20USD', file[0])
    assert.deepEqual(inShopCurrency.records[0].id, records[0].id, file[0])
  }
})

test('a carried balance is proved, although it lacks the amount of a shop', async () => {
  const { amounts, doubtKinds, sums } = await read([
    'Date,Text,Currency,Amount,Amount in EUR',
    '2026-03-01,Saldovortrag,,,-300.00',
    '2026-03-02,Inn,USD,-20.00,-18.00',
    '2026-03-03,Ausgleich,EUR,300.00,300.00',
    ',Neuer Saldo,,,-18.00',
  ])
  assert.equal(amounts, '-18 300')
  assert.equal(doubtKinds, '')
  assert.equal(sums[0].confirmed, true)
})

test('a doubt marks shortened text, and numbers columns with the same heading', async () => {
  const cut = await read(paymentsBetween(['2026-03-01,Balance from previous statement,500'], []))
  assert.equal(cut.doubts[0].text, '2026-03-01 · Balance from previous… · 500')
  assert.equal((await read(table('Amount,Amount', '-5.00,-1.00'))).doubts[0].text, 'Amount (4)')
})
