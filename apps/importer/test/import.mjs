// Tests readExport: the records of each kind of export, the questions that it asks, and the files that it refuses.
//
// A part is the result for all files of one layout. A doubt is a question to the holder about what the file leaves
// open.
import assert from 'node:assert/strict'
import { File } from 'node:buffer'
import { test } from 'node:test'
import { limits, merge, readExport } from '../index.js'
import { Known } from '../known.js'
import { withoutNumbers } from '../words.js'
import { checkRecord } from '../../../registry/client/js/shapes.js'
import {
  amazon,
  bankRows,
  csv,
  netflix,
  ofx1,
  orders,
  plays,
  samples,
  secrets,
  spotify,
  spotifyShort,
  viewings,
  zip,
} from './exports.js'
import { answering, forEveryLayout, withUsualSign } from './import-answers.js'

/** Returns the values of a record, without its id, joined by |. */
function lineOf(record) {
  const [, ...values] = Object.values(record)
  return values.flatMap((value) => (value.amount ? [value.amount, value.currency] : value)).join('|')
}

/**
 * Imports files that make one part, validates its records, and adds summaries: `open` has the unanswered questions,
 * `leftOutCounts` counts the left-out rows by reason, and `failed` has "line reason" for each unread row. The file name
 * is misleading on purpose, since only the content may count.
 */
async function read(contents, answers = {}, remembered = {}) {
  const files = [contents].flat().map((content) => new File([content], 'export.pdf'))
  const { parts, ignored } = await readExport(files, {
    answers: (remembered.sign ? forEveryLayout : withUsualSign)(answers),
    remembered: forEveryLayout(remembered),
  })
  assert.equal(parts.length, 1)

  const [part] = parts
  const records = [...part.months.values()].flat()
  for (const record of records) assert.equal(checkRecord(part.shape, record), undefined)
  assert.equal(part.count, records.length)

  return {
    ...part,
    ignored,
    records,
    open: part.questions?.open,
    ids: records.map(({ id }) => id),
    leftOutCounts: Object.fromEntries(part.leftOut.map(({ reason, count }) => [reason, count])),
    failed: part.unread.map(({ row, reason }) => `${row} ${reason}`),
    lines: records.map(lineOf),
  }
}

/** Like read, and confirms a guessed encoding. */
async function readAsGuessed(contents, answers) {
  const result = await read(contents, answers)
  const doubt = result.questions?.doubts?.find(({ kind }) => kind === 'encoding')
  return doubt ? read(contents, { ...answers, settled: { [doubt.id]: doubt.choices[0] } }) : result
}

const ana = { profile: 'Ana' }

/** What each sample must give. A line has the values of one record, without its id. */
const expected = {
  bank: {
    leftOutCounts: { pending: 1 },
    lines: [
      '2026-02-28|2026-03-02|-1250.00|EUR|Müller & Söhne|Miete; IBAN …',
      '2026-03-14|2026-03-14|-3.20|EUR|Café "Größe"|Karte …, 3 €',
      '2026-03-14|2026-03-14|-3.20|EUR|Café "Größe"|Karte …, 3 €',
      '2026-03-30|2026-03-30|2400.50|EUR|Werft AG|Gehalt März',
    ],
  },
  ofx1: {
    leftOutCounts: {},
    lines: [
      '2026-03-14|-12.50|USD|Salt & Vine|to acct …',
      '2026-04-01|1025.53|USD|B&B < Inn',
      '2026-04-02|-8.00|CHF|Tram',
    ],
  },
  camt2: {
    leftOutCounts: { pending: 1 },
    lines: ['2026-03-31|-1.25|EUR|Bäckerei|<Brot> …', '2026-03-31|30.00|EUR|Kino Essen'],
  },
  amazon: {
    leftOutCounts: { cancelled: 1 },
    lines: [
      '2026-01-31|Amazon.de|Coffee, 1 kg|2|25.80|EUR|302-1-1|B000000001',
      '2026-01-31|Amazon.de|A "long" novel|1|9.00|EUR|302-1-1|0140449132',
      '2026-02-14|Amazon.de|Télévision|1|1199.00|EUR|302-1-2|B000000003',
    ],
  },
  spotify: {
    leftOutCounts: { private_session: 1, podcast: 1 },
    lines: [
      '2026-02-28T23:59:41Z|Rain }, {"|Björk Trio|Live|PT215S',
      '2026-03-14T20:15:02Z|Skipped \\|Nola|Live|PT0S',
      '2026-03-14T20:15:09Z|Skipped \\|Nola|Live|PT0S',
    ],
  },
  spotifyShort: {
    leftOutCounts: {},
    lines: [
      '2026-02-28T23:59:00Z|Rain }, {"|Björk Trio|PT215S',
      '2026-03-14T20:15:00Z|Skipped \\|Nola|PT0S',
      '2026-03-14T20:15:00Z|Skipped \\|Nola|PT0S',
    ],
  },
  netflix: {
    leftOutCounts: { trailer: 1, other_profile: 1 },
    lines: [
      '2026-02-03T01:10:00Z|North, by night|PT6000S',
      '2026-03-14T19:25:10Z|Tides: Season 1: Ebb|PT1510S',
      '2026-03-14T21:20:00Z|Tides: Season 1: Ebb|PT1200S',
    ],
  },
  netflixShort: { leftOutCounts: {}, lines: ['2026-02-02|North, by night', '2026-03-14|Tides: Season 1: Ebb'] },
}

expected.camt8 = expected.camt2
expected.amazonNewer = expected.amazon

for (const [name, text] of Object.entries(samples)) {
  test(`${name} gives its records: loose, in a ZIP, twice, and as other programs save it`, async () => {
    const { leftOutCounts, lines } = expected[name]
    const clean = await read(text, ana)
    assert.deepEqual(clean.lines, lines)
    assert.deepEqual(clean.leftOutCounts, leftOutCounts)
    assert.deepEqual(clean.failed, [])

    for (const secret of secrets) assert.ok(!JSON.stringify(clean.records).includes(secret), secret)

    // Other packaging, line ends and encodings must give the same records.
    const withoutBOM = text.replace('\ufeff', '')
    const variants = [
      await zip({ 'a/b': text, 'read me': '%PDF-1.4' }),
      [text, text],
      '\ufeff' + withoutBOM,
      withoutBOM.replace(/\r?\n/g, '\r'),
      withoutBOM.trim(),
      `\n\n${withoutBOM}\n\n`,
      Buffer.from(`\ufeff${withoutBOM}`, 'utf16le'),
      Buffer.from(`\ufeff${withoutBOM}`, 'utf16le').swap16(),
      Buffer.from(withoutBOM.replaceAll('€', '\x80'), 'latin1'),
    ]
    for (const variant of variants) {
      assert.deepEqual((await readAsGuessed(variant, ana)).records, clean.records)
    }
  })
}

test('ids are stable, since vaults store them', async () => {
  const firstIds = {
    bank: 'B5p918CdkekA',
    ofx1: 'ClHqa1Ckn72i',
    camt8: 'AAMAo4ALbUVN',
    amazon: 'DqTdioDHPEFz',
    spotify: 'AdUOpBD0o51B',
    netflix: 'BEni7TBNUt6E',
  }
  for (const [name, want] of Object.entries(firstIds)) {
    const { ids } = await read(samples[name], ana)
    assert.equal(ids[0], want, `${name}: got ${ids[0]}, want ${want}`)
  }
})

/** Imports two files, and merges the records of the later into those of the earlier. */
async function mergeExports(earlier, later) {
  const first = await read(earlier, ana)
  const second = await read(later, ana)
  return merge(first.records, second.records)
}

test('a later export adds only what is new, also in the other layout', async () => {
  const cases = [
    { earlier: csv(bankRows.slice(0, 3)), later: csv([bankRows[0], ...bankRows.slice(2).reverse()], '\t'), added: 2 },
    { earlier: ofx1, later: ofx1.replace('Tram', 'Tram line 4').replace('<FITID>1', '<FITID>4'), added: 1 },
    { earlier: samples.camt2, later: samples.camt8, added: 0 },
    { earlier: amazon(orders.slice(0, 2)), later: samples.amazonNewer, added: 1 },
    { earlier: spotifyShort(plays.slice(0, 2)), later: samples.spotify, added: 1 },
    { earlier: netflix(viewings.slice(1)), later: samples.netflix, added: 1 },
    { earlier: samples.netflixShort, later: samples.netflix, added: 1 },
  ]
  for (const { earlier, later, added } of cases) {
    const merged = await mergeExports(earlier, later)
    assert.equal(merged.added, added, later)
  }

  const both = await mergeExports(netflix(viewings.slice(1)), samples.netflix)
  assert.equal(both.records.at(-1).duration, 'PT1200S')
})

test('the extended layout wins over the short one, and keeps a private play out of it', async () => {
  const files = [spotifyShort(plays.slice(0, 4)), samples.spotify]
  for (const order of [files, files.toReversed()]) assert.deepEqual((await read(order)).lines, expected.spotify.lines)
})

test('equal payments from two accounts stay two', async () => {
  assert.equal((await read([ofx1, ofx1.replace('<ACCTID>87654321', '<ACCTID>87654322')])).count, 6)
  assert.equal((await read(samples.bank, { account: 'Gemeinsame Börse' })).source, 'bank-gemeinsame-borse')
  assert.equal((await read([samples.bank, samples.bank.replaceAll('87654321', '87654322')])).count, 8)
})

test('an id does not give away the last digits of the account', async () => {
  const ids = new Set()
  for (let n = 1000; n < 1100; n++) ids.add((await read(`Date,Amount,Account Number\n2026-03-14,-1 EUR,${n}`)).ids[0])

  // An id depends on only six bits of the account, so 100 accounts share at most 64 ids.
  assert.ok(ids.size > 30 && ids.size <= 64, `${ids.size} ids`)
})

test('an answer for an earlier file is asked again if this file contradicts it', async () => {
  const text = (day, amount) => `Date,Amount\n03/04/2026,${amount}\n${day}/04/2026,${amount}`
  const card = { dateOrder: 'mdy', sign: 'spent', currency: 'USD' }
  assert.deepEqual((await read(text('05', 1), {}, card)).lines, ['2026-03-04|-1.00|USD', '2026-05-04|-1.00|USD'])
  assert.deepEqual((await read(text(25, -1), {}, card)).open, ['dateOrder', 'sign'])
  assert.deepEqual((await read(text(25, -1), { dateOrder: 'dmy', sign: 'spent' }, card)).lines, [
    '2026-04-03|1.00|USD',
    '2026-04-25|1.00|USD',
  ])
})

test('an OFX file whose debits are positive is asked about, also if a credit has a minus', async () => {
  const text = ofx1.replace(/(?<=AMT>)-/g, '').replace('AMT>1,025', 'AMT>-1,025')
  assert.deepEqual((await read(text)).open, ['sign'])
  assert.deepEqual((await read(text, { sign: 'spent' })).records, (await read(ofx1)).records)
})

test('the preview skips pending rows', async () => {
  const { questions } = await read(`Date,Description,Amount\n${'Pending,Tea,3.50\n'.repeat(5)}2026-03-04,Rent,7\n`)
  assert.deepEqual(questions.rows, [['2026-03-04', 'Rent', '7']])
})

test('what is ambiguous is asked at once, and gives no record until it is answered', async () => {
  const text = 'Date,Description,Amount,Balance\n03/04/2026,Rent,"1,250",7\n'
  for (const invalidAnswers of [{ sign: undefined }, { currency: 'XYZ', sign: '', dateOrder: 'yes', decimal: ';' }]) {
    const { open, count, questions } = await read(text, invalidAnswers)
    assert.deepEqual(open.sort(), ['currency', 'dateOrder', 'decimal', 'sign'])
    assert.equal(count, 0)
    assert.equal(questions.date, '03/04/2026')
    assert.deepEqual(questions.answers.columns, { date: 0, amount: 2, text: 1 })
    assert.deepEqual(questions.rows, [['03/04/2026', 'Rent', '1,250', '7']])
  }

  // Valid answers give records. A column that does not exist is asked for again.
  const answers = { currency: 'usd', dateOrder: 'mdy', decimal: '.', sign: 'spent' }
  assert.deepEqual((await read(text, answers)).lines, ['2026-03-04|-1250.00|USD|Rent'])
  assert.deepEqual((await read(text, { ...answers, dateOrder: 'dmy', columns: { date: 0, credit: 3 } })).lines, [
    '2026-04-03|7.00|USD',
  ])
  assert.deepEqual((await read(text, { ...answers, columns: { date: 0, amount: 4 } })).open, ['columns'])

  const cases = [
    // The order is asked for unless exactly one fits all dates.
    { dates: '13/01/2026 01/14/2026', open: ['dateOrder'] },
    { dates: '26/03/14 26/03/15', open: ['dateOrder'] },
    { dates: '14/03/26 15/03/26', open: [] },
    { dates: '26-03-14', open: ['dateOrder'] },
    { dates: '01/01/2026', open: [] },
  ]
  for (const { dates, open } of cases) {
    assert.deepEqual((await read(`Date,Amount\n${dates.replace(/ |$/g, ',-1 EUR\n')}`)).open, open, dates)
  }

  // The questions of OFX and Netflix.
  assert.deepEqual((await read(ofx1.replace(/<CURDEF>USD|(?<=AMT>)-/g, ''))).open, ['currency'])
  assert.deepEqual((await read(samples.netflix)).questions.profiles, ['Ana', 'Kids'])
  assert.deepEqual((await read(samples.netflix)).open, ['profile'])
  assert.deepEqual((await read(netflix([viewings[3]]), ana)).open, ['profile'])
  assert.deepEqual((await read('Title,Date\nTides,3/4/26\n')).open, ['dateOrder'])
})

test('dates and amounts are read in their common formats', async () => {
  const readRow = async (date, amount) => {
    const file = csv([
      ['Date', 'Amount'],
      [date, amount],
    ])
    const { lines } = await read(file, { currency: 'EUR', sign: 'received' })
    return lines[0]
  }

  const dates = [
    '2026-03-14',
    '14.03.26',
    '14. 3. 2026',
    '3/14/2026',
    '14-Mar-26',
    '14 März 2026',
    'Mar 14, 2026',
    '20260314',
    'Saturday, March 14th, 2026',
    '2026/3/14',
    '14/03/2026 23:59',
    '2026-03-14T23:00:00-05:00',
    '3/14/26 1:05 PM',
  ]
  for (const date of dates) {
    assert.equal(await readRow(date, '1'), '2026-03-14|1.00|EUR', date)
  }

  const amounts = [
    '-1234.5',
    '-1,234.50',
    '-1.234,50',
    '−1 234,50',
    "-1'234.50",
    '(1,234.50)',
    '1234.50-',
    '-€1,234.50',
    '€ -1234,5',
    '1.234,50 S',
    '1234.50 DR',
    '-1\u00a0234,50\u00a0EUR',
    "'-1234.5",
    '-$1,234.50',
    '-001234.5000',
  ]
  for (const amount of amounts) {
    assert.equal(await readRow('2026-03-14', amount), '2026-03-14|-1234.50|EUR', amount)
  }

  const unreadable = ['1.2.3', '1E+11', '12,34,5', '--1', '5 apples', '####', '1'.repeat(20)]
  for (const amount of unreadable) assert.equal(await readRow('2026-03-14', amount), undefined, amount)
})

test('common layouts and encodings of banks are read', async () => {
  const cases = [
    {
      text: 'Statement;\nFrom;01.03.2026\n\nDatum;Text;Soll;Haben\n14.03.2026;a;5,00;\n15.03.2026;b;0,00;7,00\nSumme;;5,00;7,00',
      answers: {},
      amounts: '-5.00 7.00',
      leftOutCounts: { no_transaction: 3 },
    },
    {
      text: 'Date,Details,Money Out,Money In\n2026-03-14,New Balance,-5,\n2026-03-15,Closing balance,,7\nDate,Details,Money Out,Money In',
      answers: {},
      amounts: '-5.00',
      leftOutCounts: { no_transaction: 2 },
    },
    {
      text: 'Datum|Naam|Af Bij|Bedrag (EUR)\n20260314|a|Af|5,00\n20260315|b|Bij|7,00',
      answers: { currency: undefined },
      amounts: '-5.00 7.00',
    },
    {
      text: 'Date,Type,Amount\n2026-03-14,Debit,-5\n2026-03-14,Debit,-6\n2026-03-15,Debit,7',
      answers: {},
      amounts: '-5.00 -6.00 7.00',
    },
    {
      text: 'Date,Amount,\nPending,1,\n2026-03-14,5,\n2026-03-15,-7,\n2026-03-15,+8,\n2026-03-15,9,CR',
      answers: { sign: 'spent' },
      amounts: '-5.00 7.00 8.00 9.00',
      leftOutCounts: { pending: 1 },
    },
    {
      text: 'Date,Amount,Info\n2026-03-14,-5,Hotel reservation\n2026-03-14,-6,Pre-authorized debit\n2026-03-15,-7,Reserved',
      answers: {},
      amounts: '-5.00 -6.00',
      leftOutCounts: { pending: 1 },
    },
    { text: '03/14/2026,-5.00,*,,Shop\n03/15/2026,-7.00,*,,Bar', answers: {}, amounts: '-5.00 -7.00' },
    {
      text: 'sep=;\nPäev;Selgitus;Kokku\n14.03.2026;a, b, c;-5,00',
      answers: {},
      amounts: '-5.00',
      leftOutCounts: { no_transaction: 1 },
    },
  ]

  for (const { text, answers, amounts, leftOutCounts = {} } of cases) {
    const part = await answering(['balance'], (settled) => read(text, { currency: 'EUR', ...answers, settled }))
    assert.deepEqual(part.records.map((r) => r.transactionAmount.amount).join(' '), amounts, text)
    assert.deepEqual(part.leftOutCounts, leftOutCounts, text)
    assert.deepEqual(part.failed, [], text)
  }

  // The first non-ASCII byte comes only after 4000 rows, beyond the first 64 KiB.
  const encodingCases = [
    { bytes: 'P\xf8\xedjem \xe8aj', name: 'Příjem čaj' },
    { bytes: 'Op\xb3ata', name: 'Opłata' },
    { bytes: 'Cr\xe8me br\xfbl\xe9e', name: 'Crème brûlée' },
    { bytes: '\xcc\xe0\xe3\xe0\xe7\xe8\xed', name: 'Магазин' },
    { bytes: 'Caf\xe9', name: 'Café' }, // its last byte could begin a letter of UTF-8
  ]
  for (const { bytes, name } of encodingCases) {
    const long = `Date,Amount,Name\n${'2026-03-14,-1 EUR,Shop\n'.repeat(4000)}2026-03-15,-1 EUR,${bytes}`
    assert.equal((await readAsGuessed(Buffer.from(long, 'latin1'))).records.at(-1).creditorName, name)
  }
})

test('a balance confirms a reading, has gaps, or differs', async () => {
  // Imports payments of 1, 2, 3 and 4 with these balances. Returns whether they are confirmed, and then "kind line" for
  // each note and doubt.
  const checkBalances = async (...balances) => {
    const rows = balances.map((balance, i) => `2026-03-0${i + 1},-${i + 1}.00,${balance}`)
    const text = ['Date,Amount EUR,Balance', ...rows].join('\n')
    const { sums, notes, questions } = await answering(['ignore'], (settled) => read(text, { settled }))
    return [sums[0].confirmed, ...[...notes, ...(questions.doubts ?? [])].map(({ kind, row }) => `${kind} ${row}`)]
  }

  assert.deepEqual(await checkBalances(99, 97, 94, 90), [true])
  assert.deepEqual(await checkBalances(99, 97, 84, 80), [false, 'gap 4'])
  assert.deepEqual(await checkBalances(99, 50, 20, 70), [false, 'balance 3'])
  assert.deepEqual(await checkBalances(99, 99, 99, 99), [false])
})

test('the sign is asked for although most amounts have a minus, and the answer is remembered', async () => {
  const text = 'Date,Text,Amount EUR\n2026-03-01,Payment,-300.00\n2026-03-02,Refund,-49.00\n2026-03-03,Tea,4.20'
  const { open, count } = await read(text, { sign: undefined })
  assert.deepEqual([open, count], [['sign'], 0])

  const { parts } = await readExport([new Blob([text])], { remembered: forEveryLayout({ sign: 'received' }) })
  assert.equal(parts[0].count, 3)
})

test('credits with a minus are asked about', async () => {
  const text = 'Date,Text,Debit EUR,Credit EUR\n2026-03-01,Tea,4.20,\n2026-03-02,Shop,,-49.00'
  assert.equal((await read(text)).count, 0)
  assert.match((await read(text, { settled: { minus: 'received' } })).lines[1], /\|49.00/)
  assert.match((await read(text, { settled: { minus: 'spent' } })).lines[1], /\|-49.00/)
})

test('a second table has its own columns and its own sign', async () => {
  const text = 'Date,Text,Amount EUR\n2026-03-02,Rent,-700.00\nVisa\nDate,Ref,Text,Amount CHF\n2026-03-03,7,Tea,4\n'
  const [{ id, kind }] = (await read(text)).questions.doubts
  assert.deepEqual(
    [kind, ...(await read(text, { settled: { [id]: 'spent' } })).lines],
    ['table', '2026-03-02|-700.00|EUR|Rent', '2026-03-03|-4.00|CHF|Tea'],
  )
})

test("the example for a further table's sign has no minus", async () => {
  const { questions } = await read('Date,Amount EUR\n2026-03-02,-7\nDate,Amount CHF\n2026-03-03,-4\n2026-03-04,5')
  assert.deepEqual(
    questions.doubts.map(({ text }) => text),
    ['5'],
  )
})

test('a further table may be pending, or have a currency and a status', async () => {
  const header = 'Date,Text,Amount EUR'
  const rent = `${header}\n2026-03-02,Rent,-700.00`
  const inn = `Pending transactions\n${header}\n2026-03-09,Inn,-40`
  for (const text of [`${rent}\n${inn}`, `${inn}\nPosted transactions\n${rent}`]) {
    assert.deepEqual((await read(text)).lines, ['2026-03-02|-700.00|EUR|Rent'])
  }

  const abroad = 'Date,Text,Amount,Currency,Status\n2026-03-03,Inn,-40,USD,Booked\n2026-03-04,Taxi,-9,USD,Denegada'
  assert.deepEqual((await read(`${rent}\n${abroad}`)).lines, [
    '2026-03-02|-700.00|EUR|Rent',
    '2026-03-03|-40.00|USD|Inn',
  ])
})

test('payments that happen to equal the turnovers, a whole fee and a symbol for a status are doubts', async () => {
  const countAndDoubts = async (...rows) => {
    const { count, questions } = await read(rows.join('\n'), { sign: 'received' })
    return [count, ...(questions.doubts?.map(({ kind }) => kind) ?? [])]
  }

  assert.deepEqual(
    await countAndDoubts(
      'Date,Text,Amount EUR',
      '2026-03-01,Pay,100.00',
      '2026-03-02,a,-11.10',
      '2026-03-03,b,-22.25',
      '2026-03-28,Expenses,33.35',
      '2026-04-01,Pay,100.00',
    ),
    [0, 'row'],
  )
  assert.deepEqual(await countAndDoubts('Date,Amount EUR,Charge', '2026-03-02,-10.00,2'), [0, 'column'])
  assert.deepEqual(await countAndDoubts('Date,Amount EUR,Status', '2026-03-02,-1.00,✗', '2026-03-03,-2.00,-'), [
    0,
    'status',
  ])
})

test('a footer with a date confirms the sums, unless a row is unread', async () => {
  const confirmed = async (day) => {
    const { sums, unread } = await read(
      'Ancien solde;;;100,00\nDate;Libellé;Débit euros;Crédit euros\n' +
        `2026-03-02;a;20,00;\n${day};b;;5,00\nSolde;2026-03-31;EUR;;85,00`,
      { currency: 'EUR' },
    )
    return [sums[0].confirmed, unread.length]
  }

  assert.deepEqual(await confirmed('2026-03-03'), [true, 0])
  assert.deepEqual(await confirmed('2026-02-30'), [false, 1])
})

test('comparing with stored records finds likely duplicates and missing transactions', async () => {
  const file = (...rows) =>
    answering(['whole', 'balance'], (settled) => read(['Date,Text,Amount EUR', ...rows].join('\n'), { settled }))

  // Compares a later import with an earlier one. `alike` counts likely duplicates, `near` equal amounts on nearby days,
  // and `lacking` has the dates of earlier records that the later import should have, but lacks.
  const overlap = async (earlier, later) => {
    const known = new Known()
    known.compare([await earlier])
    const [{ alike, near, lacking }] = known.compare([await later]).counts.values()
    return { alike, near, lacking: lacking.map(({ bookingDate }) => bookingDate) }
  }

  const rent = '2026-03-02,Rent,-700'
  const pending = '2026-03-10,Bistro,-40'
  assert.deepEqual(await overlap(file(rent, pending), file(rent, '2026-03-12,Bistro,-48')), {
    alike: 0,
    near: 0,
    lacking: ['2026-03-10'],
  })
  assert.deepEqual(await overlap(file(rent, pending), file(rent, pending, '2026-03-11,Bistro,-40')), {
    alike: 0,
    near: 0,
    lacking: [],
  })
  assert.deepEqual(await overlap(file(pending), file(rent, '2026-03-20,Other account,-5')), {
    alike: 0,
    near: 0,
    lacking: [],
  })

  // Earlier releases stored a balance as a payment, or took each amount from another column.
  assert.deepEqual(
    await overlap(file('2026-01-31,Start,-900', rent), file('2026-01-31,Saldo anterior,900', rent, pending)),
    { alike: 0, near: 0, lacking: ['2026-01-31'] },
  )

  const billed = read('Date,Text,Amount EUR,Billed EUR\n2026-03-02,Rent,-700.00,-630.00', {
    settled: { 'column:4': 'amount' },
  })
  assert.deepEqual(await overlap(file(rent), billed), { alike: 1, near: 0, lacking: ['2026-03-02'] })

  // These may be of two accounts, so they are listed, and stop nothing.
  assert.deepEqual(await overlap(file(rent, pending), file(`${rent}1`, `${pending}1`)), {
    alike: 0,
    near: 0,
    lacking: ['2026-03-02', '2026-03-10'],
  })
  assert.deepEqual(await overlap(file(`${rent} USD`, `${pending} USD`), file(rent, pending)), {
    alike: 0,
    near: 0,
    lacking: ['2026-03-02', '2026-03-10'],
  })

  // Neither a transfer to another account, an unread row nor another currency makes the holder's records look wrong.
  const gym = '2026-03-20,Gym,-30'
  assert.deepEqual(
    await overlap(file(rent, pending, gym), file('2026-03-01,a,-1', '2026-03-02,Rent,700', '2026-03-25,b,-2')),
    { alike: 1, near: 0, lacking: [] },
  )

  for (const unread of ['2026-03-10,Bistro,-4O', '2026-13-40,Bistro,-40.00']) {
    assert.deepEqual(await overlap(file(rent, pending, gym), file(rent, unread, gym)), {
      alike: 0,
      near: 0,
      lacking: [],
    })
  }

  assert.deepEqual(await overlap(file(rent, `${pending} USD`, gym), file(rent, gym)), {
    alike: 0,
    near: 0,
    lacking: [],
  })
  assert.deepEqual(await overlap(file('2026-03-31,Fee,-2'), file('2026-03-31,Fee,-3')), {
    alike: 0,
    near: 0,
    lacking: [],
  })
  assert.deepEqual(await overlap(file('2026-03-31,Inn,-8'), read(ofx1.replace('0402', '0401').replace('CHF', 'EUR'))), {
    alike: 0,
    near: 1,
    lacking: [],
  })
})

test("Amazon's free rows are no error, and its digital items are not a bank's", async () => {
  const part = await read(amazon([orders[0], ['302-1-4', orders[0][1], 'B000000005', 'Sample', 0, '0']]))
  assert.equal(part.count, 1)
  assert.deepEqual(part.leftOutCounts, { free: 1 })
  assert.deepEqual(part.failed, [])
  await assert.rejects(read('ASIN,Title,Order Date,Tax Amount\nB000000006,Novel,2026-03-02,4.99\n'), {
    reason: 'unknown_kind',
  })
})

test('a row that cannot be read is named, and stops nothing', async () => {
  const readAsPending = (text) => answering(['unbooked'], (settled) => read(text, { settled }))
  const bank = await readAsPending(
    [
      'Date,Text,Debit,Credit,Currency',
      '2026-02-30,a,1,,EUR',
      '2026-03-01,"b\nc",x,,EUR',
      '2026-03-01,d,1,2,EUR',
      '2026-03-01,e,1,,Gold',
      '2026-03-01,f,g,1,,EUR',
      ',h,1,,EUR',
      '2026-03-01,i,-1,,EUR',
      '2026-03-01,j,,,EUR',
      '2026-03-01,\x1b[2Jk\u202e,1,,EUR',
      'soon,l,1,,EUR',
    ].join('\n'),
  )
  assert.deepEqual(bank.failed, [
    '2 date',
    '3 amount',
    '5 direction',
    '6 currency',
    '7 columns',
    '9 direction',
    '10 amount',
    '12 date',
  ])
  assert.deepEqual(bank.lines, ['2026-03-01|-1.00|EUR|[2Jk'])

  // A minus contradicts the debit/credit column.
  const flagged = await read(
    'Date,Amount EUR,\n2026-03-01,1,D\n2026-03-01,2,D\n2026-03-01,-3,D\n2026-03-01,4,C\n2026-03-01,-5,C',
  )
  assert.deepEqual(flagged.failed, ['4 direction', '6 direction'])
  assert.equal(flagged.count, 3)

  const music = await read(
    spotify([['never', 'a', 'b', 1], [plays[0][0], 'a', 'b', -1], [plays[0][0], null, null, 1], plays[0]]).replace(
      '[',
      '[{oops},',
    ),
  )
  assert.deepEqual(music.failed, ['1 syntax', '2 date', '3 duration', '4 name'])
  assert.equal(music.count, 1)
})

test('free text loses the numbers of cards and accounts', () => {
  const cases = [
    { text: 'FR14 2004 1010 0505 0001 3M02 606 rent', want: '… rent' },
    { text: 'NL91ABNA0417164300 RENT', want: '… RENT' },
    { text: '4111-1111-1111-1111', want: '…' },
    { text: '3782 822463 10005', want: '…' },
    { text: '4111 11** **** 1111', want: '…' },
    { text: 'VISA XXXX1234', want: 'VISA …' },
    { text: 'card ending in 1234', want: 'card ending in …' },
    { text: 'to 19-123457/0710', want: 'to …' },
    { text: '1234.56.78903', want: '…' },
    { text: '14.03.2026 4111 1111 1111 1111', want: '14.03.2026 …' },
    { text: 'Shop 24, 12.50 on 2026-03-14', want: 'Shop 24, 12.50 on 2026-03-14' },
  ]
  for (const { text, want } of cases) {
    assert.equal(withoutNumbers(text), want)
  }
})

test("a service's other tables are not taken for a bank's", async () => {
  const part = await read(
    await zip({
      bills: 'Transaction Date,Amount\n2026-03-01,9',
      inner: await zip({ a: 'b' }),
      activity: samples.netflix,
    }),
    ana,
  )
  assert.equal(part.kind, 'netflix')
  assert.deepEqual(part.ignored.sort(), ['bills', 'inner'])
})

test('entities are not expanded', async () => {
  assert.equal((await read(ofx1.replace('Tram', '&a;&amp;lt;'))).records[2].creditorName, '&a;&lt;')
})

test('refusals name their reason and the file', async () => {
  const { bank, camt8 } = samples
  const archive = await zip({ bank })
  const tooManyEntries = archive.slice()
  const entryCountOffset = tooManyEntries.length - 12
  new DataView(tooManyEntries.buffer).setUint16(entryCountOffset, limits.zip.entries + 1, true)

  const utf32 = (text) => Buffer.from(Uint32Array.from(text, (char) => char.codePointAt(0)).buffer)

  const cases = {
    empty: ['', '\ufeff\n', '[]'],
    unknown_kind: [
      '%PDF-1.7',
      '<html>Log in</html>',
      'a,b\n1,2',
      '{"ts":1}',
      new Uint8Array(99).fill(0xff),
      Buffer.from('\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0@\0\0\0@', 'latin1'),
      await zip({ a: 'b' }),
      await zip({}),
    ],
    encoding: [
      Buffer.from(bank, 'utf16le'),
      Buffer.from(bank, 'utf16le').swap16(),
      utf32(bank),
      utf32(`\ufeff${bank}`),
      utf32(`\ufeff${bank}`).swap32(),
      await zip({ bank: Buffer.from(bank, 'utf16le') }),
    ],
    spreadsheet: [await zip({ '[Content_Types].xml': '' }), new Uint8Array([0xd0, 0xcf, 0x11, 0xe0])],
    no_transactions: ['<OFX><SONRS><CODE>15500</SONRS></OFX>', '<BkToCstmrStmt></BkToCstmrStmt>'],
    damaged: [
      bank.slice(0, -4),
      ofx1.slice(0, -9),
      camt8.slice(0, -12),
      camt8.replace('</Sts>', ''),
      samples.spotify.slice(0, -1),
      samples.spotify.replace('null', '['.repeat(99_999)),
    ],
    doctype: [camt8.replace('<Document', '<!DOCTYPE d [<!ENTITY a "b">]><Document')],
    too_deep: [camt8.replace('<Stmt>', '<a>'.repeat(99))],
    too_long: [
      bank + ';'.repeat(600),
      ...[`${bank}"`, '<OFX><!--', `${samples.spotify.slice(0, -1)},"`].map((s) => s + 'x'.repeat(1 << 21)),
    ],
    too_large: [new Blob([bank, ...Array(65).fill(new Blob(['\n'.repeat(1 << 20)]))])],
    zip_nested: [await zip({ archive })],
    zip_encrypted: [await zip({ bank }, { flags: 1 })],
    zip_method: [await zip({ bank }, { method: 14 })],
    zip_damaged: [
      archive.slice(0, -30),
      ...(await Promise.all([{ crc: 1 }, { size: 9 }, { size: 9999 }].map((overrides) => zip({ bank }, overrides)))),
    ],
    zip_entries: [tooManyEntries],
    zip_size: [await zip({ bank }, { size: 2 ** 31 })],
    zip_ratio: [await zip({ bank: bank + '\n'.repeat(1 << 22) })],
  }

  for (const [reason, all] of Object.entries(cases)) {
    for (const [i, content] of all.entries()) {
      await assert.rejects(read(content), { reason, file: 'export.pdf' }, `${reason} ${i}`)
    }
  }
})

test('an import shows its progress, lets timers run, and can be interrupted', async (t) => {
  // Each look at the clock advances it beyond the 20 ms after which an import yields.
  let now = 0
  t.mock.method(performance, 'now', () => (now += 25))
  const history = spotify(Array.from({ length: 1000 }, (_, i) => plays[0].with(3, i ** 3)))
  const file = new File([await zip({ a: history })], 'a')

  const steps = []
  await readExport([file], { onProgress: (done, total) => steps.push(done / total) })
  const increases = steps.every((step, i) => step > (steps[i - 1] ?? 0))
  assert.ok(increases, `the progress does not increase: ${steps}`)
  assert.ok(steps.length > 2, `got ${steps.length} progress reports, want more than 2`)
  assert.equal(steps.at(-1), 1)

  const stop = new AbortController()
  await assert.rejects(
    readExport([file], { signal: stop.signal, onProgress: () => setImmediate(() => stop.abort()) }),
    { name: 'AbortError' },
  )
})
