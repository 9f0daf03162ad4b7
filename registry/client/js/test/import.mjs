// What each kind of export gives, what is asked, and what is refused.
import assert from 'node:assert/strict'
import { File } from 'node:buffer'
import { test } from 'node:test'
import { limits, merge, readExport } from '../import/index.js'
import { Known } from '../import/known.js'
import { withoutNumbers } from '../import/words.js'
import { checkRecord } from '../shapes.js'
import { amazon, bankRows, csv, netflix, ofx1, orders, plays, samples, secrets, spotify, spotifyShort, viewings,
  zip } from './exports.js'

/** Reads files that make one part, and gives the same answers to all questions. */
async function read(contents, answers = {}, remembered = {}) {
  const files = [contents].flat().map((content) => new File([content], 'export.pdf'))
  const always = (value) => new Proxy({}, { get: () => value })
  const { parts, ignored } = await readExport(files, { answers: always(answers), remembered: always(remembered) })
  assert.equal(parts.length, 1)
  const [part] = parts, records = [...part.months.values()].flat()
  for (const record of records) assert.equal(checkRecord(part.shape, record), undefined)
  assert.equal(part.count, records.length)
  return { ...part, ignored, records, open: part.questions?.open, ids: records.map(({ id }) => id),
    left: Object.fromEntries(part.leftOut.map(({ reason, count }) => [reason, count])),
    failed: part.unread.map(({ row, reason }) => `${row} ${reason}`),
    lines: records.map((record) =>
      Object.values(record).slice(1).flatMap((v) => (v.amount ? [v.amount, v.currency] : v)).join('|')) }
}

const ana = { profile: 'Ana' }
const expected = {
  bank: [{ pending: 1 }, '2026-02-28|2026-03-02|-1250.00|EUR|Müller & Söhne|Miete; IBAN …',
    '2026-03-14|2026-03-14|-3.20|EUR|Café "Größe"|Karte …, 3 €', '2026-03-14|2026-03-14|-3.20|EUR|Café "Größe"|Karte …, 3 €',
    '2026-03-30|2026-03-30|2400.50|EUR|Werft AG|Gehalt März'],
  ofx1: [{}, '2026-03-14|-12.50|USD|Salt & Vine|to acct …', '2026-04-01|1025.53|USD|B&B < Inn', '2026-04-02|-8.00|CHF|Tram'],
  camt2: [{ pending: 1 }, '2026-03-31|-1.25|EUR|Bäckerei|<Brot> …', '2026-03-31|30.00|EUR|Kino Essen'],
  amazon: [{ cancelled: 1 }, '2026-01-31|Amazon.de|Coffee, 1 kg|2|25.80|EUR|302-1-1|B000000001',
    '2026-01-31|Amazon.de|A "long" novel|1|9.00|EUR|302-1-1|0140449132',
      '2026-02-14|Amazon.de|Télévision|1|1199.00|EUR|302-1-2|B000000003'],
  spotify: [{ private_session: 1, podcast: 1 }, '2026-02-28T23:59:41Z|Rain }, {"|Björk Trio|Live|PT215S',
    '2026-03-14T20:15:02Z|Skipped \\|Nola|Live|PT0S', '2026-03-14T20:15:09Z|Skipped \\|Nola|Live|PT0S'],
  spotifyShort: [{}, '2026-02-28T23:59:00Z|Rain }, {"|Björk Trio|PT215S', '2026-03-14T20:15:00Z|Skipped \\|Nola|PT0S',
    '2026-03-14T20:15:00Z|Skipped \\|Nola|PT0S'],
  netflix: [{ trailer: 1, other_profile: 1 }, '2026-02-03T01:10:00Z|North, by night|PT6000S',
    '2026-03-14T19:25:10Z|Tides: Season 1: Ebb|PT1510S', '2026-03-14T21:20:00Z|Tides: Season 1: Ebb|PT1200S'],
  netflixShort: [{}, '2026-02-02|North, by night', '2026-03-14|Tides: Season 1: Ebb'],
}
Object.assign(expected, { camt8: expected.camt2, amazonNewer: expected.amazon })

for (const [name, text] of Object.entries(samples)) {
  test(`${name} gives its records: loose, in a ZIP, twice, and as other programs save it`, async () => {
    const [left, ...lines] = expected[name], clean = await read(text, ana)
    assert.deepEqual([clean.lines, clean.left, clean.failed], [lines, left, []])
    for (const secret of secrets) assert.ok(!JSON.stringify(clean.records).includes(secret), secret)
    const bare = text.replace('\ufeff', '')
    for (const other of [await zip({ 'a/b': text, 'read me': '%PDF-1.4' }), [text, text], '\ufeff' + bare,
      bare.replace(/\r?\n/g, '\r'),
      bare.trim(), `\n\n${bare}\n\n`, Buffer.from(`\ufeff${bare}`, 'utf16le'), Buffer.from(bare, 'utf16le').swap16(),
      Buffer.from(bare.replaceAll('€', '\x80'), 'latin1')]) assert.deepEqual((await read(other, ana)).records, clean.records)
  })
}

test('ids stay what they are, since vaults have them', async () => {
  const ids = await Promise.all(['bank', 'ofx1', 'camt8', 'amazon', 'spotify', 'netflix'].map(async (name) =>
    (await read(samples[name], ana)).ids[0]))
  assert.equal(ids.join(' '), 'B5p918CdkekA ClHqa1Ckn72i AAMAo4ALbUVN DqTdioDHPEFz AdUOpBD0o51B BEni7TBNUt6E')
})

test('a later export adds only what is new, also in the other layout', async () => {
  for (const [earlier, later, added] of [
    [csv(bankRows.slice(0, 3)), csv([bankRows[0], ...bankRows.slice(2).reverse()], '\t'), 2],
    [ofx1, ofx1.replace('Tram', 'Tram line 4').replace('<FITID>1', '<FITID>4'), 1],
    [samples.camt2, samples.camt8, 0],
    [amazon(orders.slice(0, 2)), samples.amazonNewer, 1],
    [spotifyShort(plays.slice(0, 2)), samples.spotify, 1],
    [netflix(viewings.slice(1)), samples.netflix, 1],
    [samples.netflixShort, samples.netflix, 1],
  ]) assert.equal(merge((await read(earlier, ana)).records, (await read(later, ana)).records).added, added, later)
  const both = merge((await read(netflix(viewings.slice(1)), ana)).records, (await read(samples.netflix, ana)).records)
  assert.equal(both.records.at(-1).duration, 'PT1200S')
})

test('the extended layout wins over the short one, and keeps a private play out of it', async () => {
  const files = [spotifyShort(plays.slice(0, 4)), samples.spotify]
  for (const order of [files, files.toReversed()]) assert.deepEqual((await read(order)).lines, expected.spotify.slice(1))
})

test('equal payments from two accounts stay two', async () => {
  assert.equal((await read([ofx1, ofx1.replace('<ACCTID>87654321', '<ACCTID>87654322')])).count, 6)
  assert.equal((await read(samples.bank, { account: 'Gemeinsame Börse' })).source, 'bank-gemeinsame-borse')
  assert.equal((await read([samples.bank, samples.bank.replaceAll('87654321', '87654322')])).count, 8)
})

test('an id does not give away the last digits of her account', async () => {
  const ids = new Set()
  for (let n = 1000; n < 1100; n++) ids.add((await read(`Date,Amount,Account Number\n2026-03-14,-1 EUR,${n}`)).ids[0])
  assert.ok(ids.size > 30 && ids.size <= 64, `${ids.size} ids`)
})

test('an answer for an earlier file is asked again if this file speaks against it', async () => {
  const text = (day, amount) => `Date,Amount\n03/04/2026,${amount}\n${day}/04/2026,${amount}`
  const card = { dateOrder: 'mdy', sign: 'spent', currency: 'USD' }
  assert.deepEqual((await read(text('05', 1), {}, card)).lines, ['2026-03-04|-1.00|USD', '2026-05-04|-1.00|USD'])
  assert.deepEqual((await read(text(25, -1), {}, card)).open, ['dateOrder', 'sign'])
  assert.deepEqual((await read(text(25, -1), { dateOrder: 'dmy', sign: 'spent' }, card)).lines,
    ['2026-04-03|1.00|USD', '2026-04-25|1.00|USD'])
})

test('an OFX file whose debits are positive is asked about, also if a credit has a minus', async () => {
  const text = ofx1.replace(/(?<=AMT>)-/g, '').replace('AMT>1,025', 'AMT>-1,025')
  assert.deepEqual((await read(text)).open, ['sign'])
  assert.deepEqual((await read(text, { sign: 'spent' })).records, (await read(ofx1)).records)
})

test('the rows of the questions are ones that count', async () => {
  const { questions } = await read(`Date,Description,Amount\n${'Pending,Tea,3.50\n'.repeat(5)}2026-03-04,Rent,7\n`)
  assert.deepEqual(questions.rows, [['2026-03-04', 'Rent', '7']])
})

test('what is ambiguous is asked at once, and gives no record until it is answered', async () => {
  const text = 'Date,Description,Amount,Balance\n03/04/2026,Rent,"1,250",7\n'
  for (const none of [{}, { currency: 'XYZ', sign: '', dateOrder: 'yes', decimal: ';' }]) {
    const { open, count, questions } = await read(text, none)
    assert.deepEqual([open.sort(), count, questions.date], [['currency', 'dateOrder', 'decimal', 'sign'], 0, '03/04/2026'])
    assert.deepEqual([questions.answers.columns, questions.rows],
      [{ date: 0, amount: 2, text: 1 }, [['03/04/2026', 'Rent', '1,250', '7']]])
  }
  const answers = { currency: 'usd', dateOrder: 'mdy', decimal: '.', sign: 'spent' }
  assert.deepEqual((await read(text, answers)).lines, ['2026-03-04|-1250.00|USD|Rent'])
  assert.deepEqual((await read(text, { ...answers, dateOrder: 'dmy', columns: { date: 0, credit: 3 } })).lines,
    ['2026-04-03|7.00|USD'])
  assert.deepEqual((await read(text, { ...answers, columns: { date: 0, amount: 4 } })).open, ['columns'])
  for (const [dates, open] of [['13/01/2026 01/14/2026', ['dateOrder']], ['26/03/14 26/03/15', ['dateOrder']],
    ['14/03/26 15/03/26', []], ['26-03-14', ['dateOrder']],
    ['01/01/2026', []]]) assert.deepEqual((await read(`Date,Amount\n${dates.replace(/ |$/g, ',-1 EUR\n')}`)).open, open, dates)
  assert.deepEqual((await read(ofx1.replace(/<CURDEF>USD|(?<=AMT>)-/g, ''))).open, ['currency'])
  assert.deepEqual((await read(samples.netflix)).questions.profiles, ['Ana', 'Kids'])
  assert.deepEqual((await read(samples.netflix)).open, ['profile'])
  assert.deepEqual((await read(netflix([viewings[3]]), ana)).open, ['profile'])
  assert.deepEqual((await read('Title,Date\nTides,3/4/26\n')).open, ['dateOrder'])
})

test('the forms of dates and amounts', async () => {
  const one = async (date, amount) =>
    (await read(csv([['Date', 'Amount'], [date, amount]]), { currency: 'EUR', sign: 'received' })).lines[0]
  for (const date of ['2026-03-14', '14.03.26', '14. 3. 2026', '3/14/2026', '14-Mar-26', '14 März 2026', 'Mar 14, 2026',
    '20260314',
    'Saturday, March 14th, 2026', '2026/3/14', '14/03/2026 23:59', '2026-03-14T23:00:00-05:00', '3/14/26 1:05 PM'])
    assert.equal(await one(date, '1'), '2026-03-14|1.00|EUR', date)
  for (const amount of ['-1234.5', '-1,234.50', '-1.234,50', '−1 234,50', "-1'234.50", '(1,234.50)', '1234.50-', '-€1,234.50',
    '€ -1234,5',
    '1.234,50 S', '1234.50 DR', '-1\u00a0234,50\u00a0EUR', "'-1234.5", '-$1,234.50', '-001234.5000'])
    assert.equal(await one('2026-03-14', amount), '2026-03-14|-1234.50|EUR', amount)
  for (const amount of ['1.2.3', '1E+11', '12,34,5', '--1', '5 apples', '####',
    '1'.repeat(20)]) assert.equal(await one('2026-03-14', amount), undefined, amount)
})

test('the layouts of banks', async () => {
  for (const [text, answers, amounts, left = {}] of [
    ['Statement;\nFrom;01.03.2026\n\nDatum;Text;Soll;Haben\n14.03.2026;a;5,00;\n15.03.2026;b;0,00;7,00\nSumme;;5,00;7,00', {},
      '-5.00 7.00',
      { no_transaction: 3 }],
    ['Date,Details,Money Out,Money In\n2026-03-14,New Balance,-5,\n2026-03-15,Closing balance,,7\nDate,Details,Money Out,Money In', {},
      '-5.00',
      { no_transaction: 2 }],
    ['Datum|Naam|Af Bij|Bedrag (EUR)\n20260314|a|Af|5,00\n20260315|b|Bij|7,00', { currency: undefined }, '-5.00 7.00'],
    ['Date,Type,Amount\n2026-03-14,Debit,-5\n2026-03-14,Debit,-6\n2026-03-15,Debit,7', {}, '-5.00 -6.00 7.00'],
    ['Date,Amount,\nPending,1,\n2026-03-14,5,\n2026-03-15,-7,\n2026-03-15,+8,\n2026-03-15,9,CR', { sign: 'spent' },
      '-5.00 7.00 8.00 9.00',
      { pending: 1 }],
    ['Date,Amount,Info\n2026-03-14,-5,Hotel reservation\n2026-03-14,-6,Pre-authorized debit\n2026-03-15,-7,Reserved', {},
      '-5.00 -6.00', { pending: 1 }],
    ['03/14/2026,-5.00,*,,Shop\n03/15/2026,-7.00,*,,Bar', {}, '-5.00 -7.00'],
    ['sep=;\nPäev;Selgitus;Kokku\n14.03.2026;a, b, c;-5,00', {}, '-5.00', { no_transaction: 1 }],
  ]) {
    const part = await read(text, { currency: 'EUR', ...answers })
    assert.deepEqual([part.records.map((r) => r.transactionAmount.amount).join(' '), part.left, part.failed],
      [amounts, left, []], text)
  }
  for (const [bytes, name] of [['P\xf8\xedjem \xe8aj', 'Příjem čaj'], ['Op\xb3ata', 'Opłata'],
    ['Cr\xe8me br\xfbl\xe9e', 'Crème brûlée'],
    ['\xcc\xe0\xe3\xe0\xe7\xe8\xed', 'Магазин'], ['M\x9fller B\x8acker', 'Müller Bäcker']]) {
    const long = `Date,Amount,Name\n${'2026-03-14,-1 EUR,Shop\n'.repeat(4000)}2026-03-15,-1 EUR,${bytes}`
    assert.equal((await read(Buffer.from(long, 'latin1'))).records.at(-1).creditorName, name)
  }
})

test('a balance confirms a reading, has gaps, or differs', async () => {
  const checked = async (...balances) => {
    const rows = balances.map((balance, i) => `2026-03-0${i + 1},-${i + 1}.00,${balance}`)
    const { sums, notes, questions } = await read(['Date,Amount EUR,Balance', ...rows].join('\n'), { sign: 'received' })
    return [sums[0].confirmed, ...[...notes, ...questions.doubts ?? []].map(({ kind, row }) => `${kind} ${row}`)]
  }
  assert.deepEqual(await checked(99, 97, 94, 90), [true])
  assert.deepEqual(await checked(99, 97, 84, 80), [false, 'gap 4'])
  assert.deepEqual(await checked(99, 50, 20, 70), [false, 'balance 3'])
  assert.deepEqual(await checked(99, 99, 99, 99), [false])
})

test("a card's sign is not taken from most of its rows in silence", async () => {
  const notes = async (header) => (await read(`${header}\n2026-03-02,1,-5\n`)).notes.map(({ kind }) => kind)
  assert.deepEqual([await notes('Date,Card No,Amount EUR'), await notes('Date,Branch,Amount EUR')], [['card'], ['sign']])
})

test('a second table has its own columns and its own sign', async () => {
  const text = 'Date,Text,Amount EUR\n2026-03-02,Rent,-700\nVisa\nDate,Ref,Text,Amount CHF\n2026-03-03,7,Tea,4\n'
  const [{ id, kind }] = (await read(text)).questions.doubts
  assert.deepEqual([kind, ...(await read(text, { settled: { [id]: 'spent' } })).lines],
    ['table', '2026-03-02|-700.00|EUR|Rent', '2026-03-03|-4.00|CHF|Tea'])
})

test("the example for a further table's sign has no minus", async () => {
  const { questions } = await read('Date,Amount EUR\n2026-03-02,-7\nDate,Amount CHF\n2026-03-03,-4\n2026-03-04,5')
  assert.deepEqual(questions.doubts.map(({ text }) => text), ['5'])
})

test('a further table may be pending, or have a currency and a status', async () => {
  const header = 'Date,Text,Amount EUR', rent = `${header}\n2026-03-02,Rent,-700`
  const inn = `Pending transactions\n${header}\n2026-03-09,Inn,-40`
  for (const text of [`${rent}\n${inn}`, `${inn}\nPosted transactions\n${rent}`])
    assert.deepEqual((await read(text)).lines, ['2026-03-02|-700.00|EUR|Rent'])
  const abroad = 'Date,Text,Amount,Currency,Status\n2026-03-03,Inn,-40,USD,Booked\n2026-03-04,Taxi,-9,USD,Denegada'
  assert.deepEqual((await read(`${rent}\n${abroad}`)).lines, ['2026-03-02|-700.00|EUR|Rent', '2026-03-03|-40.00|USD|Inn'])
})

test('payments that happen to equal the turnovers, a whole fee and a symbol for a status are doubts', async () => {
  const doubted = async (...rows) => {
    const { count, questions } = await read(rows.join('\n'), { sign: 'received' })
    return [count, ...questions.doubts?.map(({ kind }) => kind) ?? []]
  }
  assert.deepEqual(await doubted('Date,Text,Amount EUR', '2026-03-01,Pay,100.00', '2026-03-02,a,-11.10', '2026-03-03,b,-22.25',
    '2026-03-28,Expenses,33.35', '2026-04-01,Pay,100.00'), [5, 'row'])
  assert.deepEqual(await doubted('Date,Amount EUR,Charge', '2026-03-02,-10.00,2'), [1, 'column'])
  assert.deepEqual(await doubted('Date,Amount EUR,Status', '2026-03-02,-1.00,✗', '2026-03-03,-2.00,-'), [2, 'status'])
})

test('a footer with a date confirms the sums, unless a row is unread', async () => {
  const confirmed = async (day) => {
    const { sums, unread } = await read('Ancien solde;;;100,00\nDate;Libellé;Débit euros;Crédit euros\n' +
      `2026-03-02;a;20,00;\n${day};b;;5,00\nSolde;2026-03-31;EUR;;85,00`, { currency: 'EUR' })
    return [sums[0].confirmed, unread.length]
  }
  assert.deepEqual([await confirmed('2026-03-03'), await confirmed('2026-02-30')], [[true, 0], [false, 1]])
})

test('an export says what it lacks of her records, and what she has on a day nearby', async () => {
  const file = (...rows) => read(['Date,Text,Amount EUR', ...rows].join('\n'))
  const overlap = async (earlier, later) => {
    const known = new Known()
    known.compare([await earlier])
    const [{ alike, near, lacking }] = known.compare([await later]).counts.values()
    return [alike, near, ...lacking.map(({ bookingDate }) => bookingDate)]
  }
  const rent = '2026-03-02,Rent,-700', pending = '2026-03-10,Bistro,-40'
  assert.deepEqual(await overlap(file(rent, pending), file(rent, '2026-03-12,Bistro,-48')), [0, 0, '2026-03-10'])
  assert.deepEqual(await overlap(file(rent, pending), file(rent, pending, '2026-03-11,Bistro,-40')), [0, 0])
  assert.deepEqual(await overlap(file(pending), file(rent, '2026-03-20,Other account,-5')), [0, 0])
  // Earlier releases stored a balance as a payment, or took each amount from another column.
  assert.deepEqual(await overlap(file('2026-01-31,Start,-900', rent),
    file('2026-01-31,Saldo anterior,900', rent, pending)), [0, 0, '2026-01-31'])
  const billed = read('Date,Text,Amount EUR,Billed EUR\n2026-03-02,Rent,-700.00,-630.00', { settled: { 'column:4': 'amount' } })
  assert.deepEqual(await overlap(file(rent), billed), [1, 0, '2026-03-02'])
  // These may be of two accounts, so they are listed, and stop nothing.
  assert.deepEqual(await overlap(file(rent, pending), file(`${rent}1`, `${pending}1`)), [0, 0, '2026-03-02', '2026-03-10'])
  assert.deepEqual(await overlap(file(`${rent} USD`, `${pending} USD`), file(rent, pending)), [0, 0, '2026-03-02', '2026-03-10'])
  // Neither a transfer to another account, an unread row nor another currency makes her records look wrong.
  const gym = '2026-03-20,Gym,-30'
  assert.deepEqual(await overlap(file(rent, pending, gym), file('2026-03-01,a,-1', '2026-03-02,Rent,700', '2026-03-25,b,-2')), [1, 0])
  for (const unread of ['2026-03-10,Bistro,-4O', '2026-13-40,Bistro,-40.00'])
    assert.deepEqual(await overlap(file(rent, pending, gym), file(rent, unread, gym)), [0, 0])
  assert.deepEqual(await overlap(file(rent, `${pending} USD`, gym), file(rent, gym)), [0, 0])
  assert.deepEqual(await overlap(file('2026-03-31,Fee,-2'), file('2026-03-31,Fee,-3')), [0, 0])
  assert.deepEqual(await overlap(file('2026-03-31,Inn,-8'), read(ofx1.replace('0402', '0401').replace('CHF', 'EUR'))), [0, 1])
})

test("Amazon's free rows are no error, and its digital items are not a bank's", async () => {
  const part = await read(amazon([orders[0], ['302-1-4', orders[0][1], 'B000000005', 'Sample', 0, '0']]))
  assert.deepEqual([part.count, part.left, part.failed], [1, { free: 1 }, []])
  await assert.rejects(read('ASIN,Title,Order Date,Tax Amount\nB000000006,Novel,2026-03-02,4.99\n'), { reason: 'unknown_kind' })
})

test('a row that cannot be read is named, and stops nothing', async () => {
  const bank = await read(['Date,Text,Debit,Credit,Currency', '2026-02-30,a,1,,EUR', '2026-03-01,"b\nc",x,,EUR',
    '2026-03-01,d,1,2,EUR',
    '2026-03-01,e,1,,Gold', '2026-03-01,f,g,1,,EUR', ',h,1,,EUR', '2026-03-01,i,-1,,EUR', '2026-03-01,j,,,EUR',
      '2026-03-01,\x1b[2Jk\u202e,1,,EUR',
    'soon,l,1,,EUR'].join('\n'))
  assert.deepEqual(bank.failed,
    ['2 date', '3 amount', '5 direction', '6 currency', '7 columns', '9 direction', '10 amount', '12 date'])
  assert.deepEqual(bank.lines, ['2026-03-01|-1.00|EUR|[2Jk'])
  const flagged = await read('Date,Amount EUR,\n2026-03-01,1,D\n2026-03-01,2,D\n2026-03-01,-3,D\n2026-03-01,4,C\n2026-03-01,-5,C')
  assert.deepEqual([flagged.failed, flagged.count], [['4 direction', '6 direction'], 3])
  const music = await read(spotify([['never', 'a', 'b', 1], [plays[0][0], 'a', 'b', -1], [plays[0][0], null, null, 1],
    plays[0]]).replace('[', '[{oops},'))
  assert.deepEqual([music.failed, music.count], [['1 syntax', '2 date', '3 duration', '4 name'], 1])
})

test('free text loses the numbers of cards and accounts', () => {
  for (const [text, want] of [['FR14 2004 1010 0505 0001 3M02 606 rent', '… rent'], ['NL91ABNA0417164300 RENT', '… RENT'],
    ['4111-1111-1111-1111', '…'], ['3782 822463 10005', '…'], ['4111 11** **** 1111', '…'], ['VISA XXXX1234', 'VISA …'],
    ['card ending in 1234', 'card ending in …'], ['to 19-123457/0710', 'to …'], ['1234.56.78903', '…'],
    ['14.03.2026 4111 1111 1111 1111', '14.03.2026 …'], ['Shop 24, 12.50 on 2026-03-14', 'Shop 24, 12.50 on 2026-03-14'],
  ]) assert.equal(withoutNumbers(text), want)
})

test("a service's other tables are not taken for a bank's", async () => {
  const part = await read(await zip({ bills: 'Transaction Date,Amount\n2026-03-01,9', inner: await zip({ a: 'b' }),
    activity: samples.netflix }), ana)
  assert.deepEqual([part.kind, part.ignored.sort()], ['netflix', ['bills', 'inner']])
})

test('entities are not expanded', async () => {
  assert.equal((await read(ofx1.replace('Tram', '&a;&amp;lt;'))).records[2].creditorName, '&a;&lt;')
})

test('refusals name their reason and the file', async () => {
  const { bank, camt8 } = samples, archive = await zip({ bank })
  const crowded = archive.slice()
  new DataView(crowded.buffer).setUint16(crowded.length - 12, limits.zip.entries + 1, true)
  const cases = {
    empty: ['', '\ufeff\n', '[]'],
    unknown_kind: ['%PDF-1.7', '<html>Log in</html>', 'a,b\n1,2', '{"ts":1}', new Uint8Array(99).fill(0xff),
      await zip({ a: 'b' }), await zip({})],
    spreadsheet: [await zip({ '[Content_Types].xml': '' }), new Uint8Array([0xd0, 0xcf, 0x11, 0xe0])],
    no_transactions: ['<OFX><SONRS><CODE>15500</SONRS></OFX>', '<BkToCstmrStmt></BkToCstmrStmt>'],
    damaged: [bank.slice(0, -4), ofx1.slice(0, -9), camt8.slice(0, -12), camt8.replace('</Sts>', ''),
      samples.spotify.slice(0, -1),
      samples.spotify.replace('null', '['.repeat(99_999))],
    doctype: [camt8.replace('<Document', '<!DOCTYPE d [<!ENTITY a "b">]><Document')],
    too_deep: [camt8.replace('<Stmt>', '<a>'.repeat(99))],
    too_long: [bank + ';'.repeat(600),
      ...[`${bank}"`, '<OFX><!--', `${samples.spotify.slice(0, -1)},"`].map((s) => s + 'x'.repeat(1 << 21))],
    too_large: [new Blob([bank, ...Array(65).fill(new Blob(['\n'.repeat(1 << 20)]))])],
    zip_nested: [await zip({ archive })],
    zip_encrypted: [await zip({ bank }, { flags: 1 })],
    zip_method: [await zip({ bank }, { method: 14 })],
    zip_damaged: [archive.slice(0, -30),
      ...await Promise.all([{ crc: 1 }, { size: 9 }, { size: 9999 }].map((lie) => zip({ bank }, lie)))],
    zip_entries: [crowded],
    zip_size: [await zip({ bank }, { size: 2 ** 31 })],
    zip_ratio: [await zip({ bank: bank + '\n'.repeat(1 << 22) })],
  }
  for (const [reason, all] of Object.entries(cases))
    for (const [i, content] of all.entries()) await assert.rejects(read(content), { reason, file: 'export.pdf' },
      `${reason} ${i}`)
})

test('an import shows its progress, lets timers run, and can be interrupted', async (t) => {
  let now = 0
  t.mock.method(performance, 'now', () => (now += 25))
  const file = new File([await zip({ a: spotify(Array(1000).fill(plays[0]).map((play, i) => play.with(3, i ** 3))) })], 'a'),
    steps = []
  await readExport([file], { onProgress: (done, total) => steps.push(done / total) })
  assert.ok(steps.length > 2 && steps.at(-1) === 1 && steps.every((step, i) => step > (steps[i - 1] ?? 0)))
  const stop = new AbortController()
  await assert.rejects(readExport([file], { signal: stop.signal, onProgress: () => setImmediate(() => stop.abort()) }),
    { name: 'AbortError' })
})
