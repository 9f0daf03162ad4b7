// Tests the import of OFX, CAMT and XLSX, and the choice of status, names and text in a bank's table.
//
// A doubt is a question to the holder about what the file leaves open. A note is a warning. An OFX row is [type, day of
// March, amount, name, optional id], and `ledger` is the closing balance.
import assert from 'node:assert/strict'
import { File } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { limits, readExport } from '../index.js'
import { decode } from '../text.js'
import { zip } from './exports.js'
import { camtFile, march, ofxFile, xlsxFile, xlsxParts } from './formats.js'
import { answering, withUsualSign } from './import-answers.js'

/**
 * Imports a file, which may be given as lines, and adds summaries to its part: `words` has "party/text" for each
 * record, `findings` the kinds of the notes and doubts, and `failed` has "line reason" for each unread row.
 */
async function read(content, answers = {}) {
  const file = new File([Array.isArray(content) ? content.join('\n') : await content], 'file')
  const { parts, ignored } = await readExport([file], { answers: withUsualSign(answers) })
  const [part] = parts
  const records = [...part.months.values()].flat()
  const doubts = part.questions.doubts ?? []

  return {
    ...part,
    ignored,
    records,
    doubts,
    amounts: records.map((record) => record.transactionAmount.amount).join(' '),
    words: records.map(
      (record) => `${record.creditorName ?? record.debtorName ?? ''}/${record.remittanceInformationUnstructured ?? ''}`,
    ),
    findings: [...part.notes, ...doubts].map(({ kind }) => kind),
    confirmed: part.sums[0]?.confirmed,
    failed: part.unread.map(({ row, reason }) => `${row} ${reason}`),
  }
}

/** Imports a file, and answers its doubts with these choices. */
const readWith = (content, ...choices) => answering(choices, (settled) => read(content, { settled }))

test('OFX balances are no transactions, and check the sums', async () => {
  const rows = [
    ['CREDIT', 1, 100, 'Saldo Anterior', ''],
    ['DEBIT', 2, -30, 'Closing balance of loan'],
    ['DEBIT', 3, -5, 'Tea'],
  ]
  const balanced = await read(ofxFile(rows, { ledger: 65 }))
  assert.equal(balanced.amounts, '-30.00 -5.00')
  assert.equal(balanced.confirmed, true)
  assert.deepEqual(balanced.findings, [])

  // Without the loan's payment, the sum misses the closing balance.
  const withoutLoan = [rows[0], rows[2]]
  assert.deepEqual((await read(ofxFile(withoutLoan, { ledger: 65 }))).findings, ['row', 'balance'])

  // A closing balance from after the period may differ without a doubt of its own.
  const later = await readWith(ofxFile(withoutLoan, { ledger: 65, asOf: '20260420' }), 'balance')
  assert.equal(later.confirmed, false)
  assert.deepEqual(later.findings, ['row'])
})

test('OFX of one day may begin with its closing balance', async () => {
  const rows = [
    ['CREDIT', 1, 95, 'Lopussa'],
    ['DEBIT', 1, -5, 'Tea'],
    ['CREDIT', 1, 100, 'Alussa'],
  ]
  const { amounts, findings } = await readWith(ofxFile(rows, { ledger: 95 }), 'balance')
  assert.equal(amounts, '-5.00')
  assert.deepEqual(findings, ['row'])
})

test('OFX with nothing but negative credits may have its signs reversed', async () => {
  const file = ofxFile([['CREDIT', 1, -9, 'Refund']])
  assert.deepEqual((await read(file)).questions.open, ['sign'])
  assert.equal((await read(file, { sign: 'spent' })).amounts, '9.00')
})

test('OFX payments that equal the balance stay', async () => {
  const saved = await read(
    ofxFile(
      [1, 2, 3].map((day) => ['CREDIT', day, 50, 'Savings']),
      { ledger: 150 },
    ),
  )
  assert.equal(saved.count, 3)
  assert.deepEqual(saved.findings, [])

  const toppedUp = [1, 2, 3, 4, 5, 6, 7].map((day) =>
    day % 3 === 2 ? ['POS', day, -50, 'Fuel'] : ['CREDIT', day, 50, 'Top-up'],
  )
  assert.equal((await readWith(ofxFile(toppedUp, { ledger: 150 }), 'payment')).count, 7)

  const byChance = [-10, -10, -5, -15].map((amount, i) => ['POS', i + 1, amount, 'Shop'])
  assert.equal((await readWith(ofxFile(byChance), 'payment')).count, 4)
})

test('OFX without signs goes by its types, and asks about a transfer', async () => {
  const rows = [
    ['PAYMENT', 1, 7, 'Gas'],
    ['REPEATPMT', 2, 8, 'Rent'],
    ['DIRECTDEP', 3, 90, 'Wages'],
  ]
  const typed = await read(ofxFile(rows))
  assert.equal(typed.amounts, '-7.00 -8.00 90.00')
  assert.deepEqual(typed.findings, ['types'])
  assert.equal((await read(ofxFile(rows.slice(0, 1), { isCard: true }))).amounts, '7.00')

  // A transfer can go either way, so there are no records until the holder answers.
  const file = ofxFile([...rows, ['XFER', 4, 1, 'Savings'], ['XFER', 5, 2, 'Savings']])
  const { count, doubts } = await read(file)
  const settled = { [doubts[0].id]: 'received', [doubts[1].id]: 'spent' }
  assert.equal(count, 0)
  assert.equal((await read(file, { settled })).amounts, '-7.00 -8.00 90.00 1.00 -2.00')
})

test('CAMT balances check the sums, and a report has the ids of the statement', async () => {
  const statements = (closing) => [
    {
      balances: [
        ['OPBD', 10],
        ['CLBD', closing],
      ],
      entries: [{ day: 2, amount: -30 }],
    },
  ]
  const balanced = await read(camtFile(statements(-20)))
  const unbalanced = await readWith(camtFile(statements(20)), 'ignore')

  assert.equal(balanced.confirmed, true)
  assert.deepEqual(balanced.findings, [])
  assert.equal(unbalanced.confirmed, false)
  assert.deepEqual(unbalanced.findings, ['balance'])
  assert.deepEqual((await read(camtFile(statements(-20), { isReport: true }))).records, balanced.records)
})

test('a status is found by its values', async () => {
  // One row for each status word. The amounts are -1, -2, -4, so they show which rows count.
  const table = (name, ...words) => [
    `Date,Text,Amount EUR,${name}`,
    ...words.map((word, i) => `${march(i + 1)},Shop ${i},-${2 ** i}.00,${word}`),
  ]
  const known = await read(table('Xyz', 'Исполнено', 'В обработке', 'Отклонено'))
  assert.equal(known.amounts, '-1.00')
  assert.deepEqual(known.findings, [])

  // Unknown words are asked about.
  const unknown = table('Tila', 'Kirjattu', 'Kirjattu', 'Odottaa')
  assert.deepEqual(
    (await read(unknown)).doubts.map(({ text }) => text),
    ['Kirjattu', 'Odottaa'],
  )
  assert.equal(
    (await read(unknown, { settled: { 'status:kirjattu': 'booked', 'status:odottaa': 'unbooked' } })).amounts,
    '-1.00 -2.00',
  )

  assert.deepEqual((await read(table('Buchungsstatus', 'Verbucht', 'Disponiert'))).findings, ['status', 'status'])

  // Some banks mark only the pending rows.
  const sparse = await readWith(table('Xyz', '', '', 'Pending'), 'unbooked')
  assert.equal(sparse.amounts, '-1.00 -2.00')
  assert.deepEqual(sparse.findings, ['status'])

  // A category is no status, even if one of its words looks like "reserved".
  assert.deepEqual((await read(table('Category', 'Food', 'Food', 'Travel'))).findings, [])
  assert.equal((await readWith(table('Category', 'Food', 'Food', 'Reservations'), 'booked')).count, 3)
  assert.equal((await readWith(table('Xyz', 'Food', 'Food', 'Reservations'), 'booked')).count, 3)
})

test('text beyond the header is kept, and a shifted value is not misread', async () => {
  const part = await read(['Date,Amount EUR,Text', '2026-03-01,-4.20,Bread,rolls,12', '2026-03-02,-1,250.00,Rent'])
  assert.deepEqual(part.words, ['/Bread rolls 12'])
  assert.deepEqual(part.failed, ['3 columns'])

  // In each of these, a surplus cell may have shifted an amount, a direction or a status.
  const tables = [
    ['Date,Text,Amount EUR,Note', '2026-03-01,Gate,12,-4.20,Tea'],
    ['Date,Amount EUR,Text,Status', '2026-03-01,-4.20,Shop,Inc,Pending'],
    ['Date,Text,Amount EUR', '2026-03-01,Tea,4.20,CR'],
    ['Date,Text,Ref,Debit EUR,Credit EUR,Note', '2026-03-01,Shop,Inc,,4.20,,Card'],
    ['Date,Text,Amount EUR,Balance,Note', '2026-03-01,Gate,12,-4.20,,Card'],
    ['Date,Amount EUR,Text,Ref,Xyz', '2026-03-01,-4.20,Shop,Inc,,Pending'],
  ]
  for (const table of tables) {
    assert.deepEqual((await read(table)).failed, ['2 columns'], table[1])
  }
})

test('an old currency code loses no row', async () => {
  const { sums, records } = await read(['Date,Amount,Currency', '2026-03-01,-1,RUR', '2001-03-01,-2,DEM'])
  assert.deepEqual(
    sums.map(({ currency }) => currency),
    ['DEM', 'RUB'],
  )
  assert.equal(records.find(({ bookingDate }) => bookingDate === march(1)).id, 'D1ESP8ChmASu') // as stored with RUR
})

test('the holder is not her own payer', async () => {
  const cases = [
    { header: 'Auftraggebername,Empfängername', out: 'Ana,Inn', incoming: 'Werft,Ana' },
    { header: 'Payer,Recipient', out: 'Ana,Inn', incoming: 'Werft,Ana' },
    { header: 'Naam opdrachtgever,Beneficiary', out: 'Ana,Inn', incoming: 'Werft,Ana' },
    { header: 'Naam,Naam tegenpartij', out: 'Ana,Inn', incoming: 'Ana,Werft' },
  ]

  for (const { header, out, incoming } of cases) {
    const { words } = await read([`Date,Amount EUR,${header}`, `2026-03-01,-4,${out}`, `2026-03-02,9,${incoming}`], {
      sign: 'received',
    })
    assert.deepEqual(words, ['Inn/', 'Werft/'], header)
  }

  // The title names the holder.
  const titled = await read(['Account holder,Ana', 'Date,Amount EUR,Payee,Text', '2026-03-02,9,ANA,Wages'], {
    sign: 'received',
  })
  assert.deepEqual(titled.words, ['/Wages'])

  // In CAMT, the account's owner is Ana.
  const entries = [{ day: 2, amount: 4, isReversal: true, debtor: 'Inn', creditor: 'Ana' }]
  assert.deepEqual((await read(camtFile([{ entries }]))).words, ['Inn/'])
  assert.deepEqual((await read(camtFile([{ entries: [{ ...entries[0], debtor: '' }] }]))).words, ['/'])
})

test('one name on all rows stays, unless the file shows that it is the holder', async () => {
  const rows = ['2026-03-01,-4,Kim,Tea', '2026-03-02,-5,Kim,Cake', '2026-03-03,4,Kim,Refund']
  const ids = new Set()
  const cases = [
    { title: '', column: 'Merchant', name: 'Kim', findings: [] },
    { title: '', column: 'Payee', name: 'Kim', findings: [] },
    { title: '', column: 'Counterparty', name: 'Kim', findings: [] },
    { title: '', column: 'Name', name: 'Kim', findings: ['name'] },
    { title: '', column: 'Auftraggeber/Empfänger', name: 'Kim', findings: [] },
    { title: '', column: 'Payer', name: '', findings: [] },
    { title: 'Account holder,Ana', column: 'Name', name: 'Kim', findings: [] },
    { title: 'Account holder,KIM', column: 'Name', name: '', findings: [] },
  ]

  for (const { title, column, name, findings } of cases) {
    const part = await read([title, `Date,Amount EUR,${column},Text`, ...rows])
    assert.deepEqual(part.words, [`${name}/Tea`, `${name}/Cake`, `${name}/Refund`], title + column)
    assert.deepEqual(part.findings, findings, title + column)
    for (const { id } of part.records) ids.add(id)
  }
  assert.equal(ids.size, 3) // all cases give the same three ids

  const shared = await read(['Date,Amount EUR,Merchant,Name', '2026-03-01,-4,Inn,Ana', '2026-03-02,-5,Inn,Ben'])
  assert.deepEqual(shared.words, ['Inn/', 'Inn/'])
})

test('a filled column beats a constant or empty one, changes no id, and yields to chosen columns', async () => {
  for (const description of ['', 'Payment']) {
    const table = [
      'Date,Amount EUR,Description,Memo',
      `2026-03-01,-4,${description},Tea`,
      `2026-03-02,-5,${description},Rent`,
    ]
    const part = await read(table)
    const withoutMemo = await read(table.map((line) => line.replace(/,\w+$/, '')))

    assert.deepEqual(part.words, ['/Tea', '/Rent'])
    assert.deepEqual(
      part.records.map(({ id }) => id),
      withoutMemo.records.map(({ id }) => id),
    )
    assert.deepEqual((await read(table, { columns: { date: 0, amount: 1 } })).words, ['/', '/'])
    assert.deepEqual((await read(table.with(0, 'Date,Amount EUR,Description,Anschrift'))).words, withoutMemo.words)
  }
})

/** TextEncoder writes only UTF-8, so this looks each character up in the table of an encoding of one byte. */
function encodeAs(encoding, text) {
  const allBytes = Uint8Array.from({ length: 256 }, (_, i) => i)
  const characters = new TextDecoder(encoding).decode(allBytes, { stream: true })
  return Uint8Array.from(text, (char) => characters.indexOf(char))
}

const paymentFor = (text) => `Date,Amount EUR,Text\n2026-03-01,-4,${text}`

test("the encoding of an unknown bank's file is a question, and the right choice spells its words", async () => {
  const cases = [
    { encoding: 'windows-1252', text: 'Café Größe 3 €', isGuessed: true },
    { encoding: 'windows-1250', text: 'Opłata żółć', isGuessed: true },
    { encoding: 'windows-1251', text: 'Оплата услуг', isGuessed: true },
    { encoding: 'windows-1253', text: 'Αγορά με κάρτα' },
    { encoding: 'windows-1254', text: 'Ödeme ücret Alışveriş' },
    { encoding: 'macintosh', text: 'Müller Bäcker' },
  ]
  for (const { encoding, text, isGuessed = false } of cases) {
    const bytes = encodeAs(encoding, paymentFor(text))
    const { count, doubts } = await read(bytes)
    assert.equal(count, 0, encoding)

    const [{ id, choices, samples }] = doubts
    const right = choices.filter((_, i) => samples[i].split(' ').every((word) => text.includes(word)))
    assert.deepEqual(right, [encoding])
    assert.equal(choices[0] === encoding, isGuessed, encoding)

    // A remembered answer does not touch a file in Unicode.
    const answers = { settled: { [id]: encoding } }
    const answered = await read(bytes, answers)
    assert.deepEqual(answered.words, [`/${text}`])
    assert.deepEqual(answered.notes, [{ kind: 'guessed', file: 'file', row: 1, text: encoding }])
    for (const unicode of [paymentFor(text), Buffer.from(`\ufeff${paymentFor(text)}`, 'utf16le')]) {
      const { records, findings } = await read(unicode, answers)
      assert.deepEqual({ records, findings }, { records: answered.records, findings: [] })
    }
  }

  // Files of one layout make one part, which asks once for each guess.
  const files = [...cases.slice(0, 3), ...cases.slice(0, 3)].map(
    ({ encoding, text }) => new File([encodeAs(encoding, paymentFor(text))], encoding),
  )
  const { parts } = await readExport(files, { answers: withUsualSign({}) })
  assert.deepEqual(
    parts[0].questions.doubts.map(({ file }) => file),
    ['windows-1252', 'windows-1250', 'windows-1251'],
  )
})

test('the chosen encoding also applies to the header', async () => {
  const bytes = encodeAs('macintosh', 'Datum,Empfänger,Betrag EUR\n2026-03-01,Müller,-4.00')
  const { questions, words } = await readWith(bytes, 'macintosh')
  assert.deepEqual([questions.header[1], words], ['Empfänger', ['Müller/']])
})

test("a known bank's encoding is only noted", async () => {
  const text = readFileSync(new URL('banks/dkb.csv', import.meta.url), 'utf8')
  const { count, findings } = await read(encodeAs('windows-1252', text))
  assert.deepEqual({ count, findings }, { count: 3, findings: ['guessed'] })
})

// The ids of records depend on their text, and browsers cut a file's stream at different places.
test('the text of a file does not depend on where its stream is cut', async () => {
  const text = paymentFor('Przelew środków, opłata')
  const files = [Buffer.from(text), Buffer.from(`\ufeff${text}`, 'utf16le'), encodeAs('windows-1250', text)]
  for (const bytes of files) {
    for (let cut = 0; cut < bytes.length; cut++) {
      let decoded = ''
      for await (const piece of decode([bytes.subarray(0, cut), bytes.subarray(cut)])) decoded += piece
      assert.equal(decoded, text, `cut at ${cut}`)
    }
  }
})

test('a quote that closes within a CSV cell swallows no later payment', async () => {
  const { amounts, words, failed } = await read([
    'Date,Text,Amount EUR',
    '2026-03-01,"Zur Post" Gasthof,-24.50',
    '2026-03-02,Bakery,-3.20',
    '2026-03-03,"Fuel",-60.00',
  ])
  assert.equal(amounts, '-24.50 -3.20 -60.00')
  assert.match(words[0], /Zur Post.* Gasthof$/)
  assert.deepEqual(failed, [])
})

test('a bare < in an OFX text does not swallow the next tag', async () => {
  const { amounts, words } = await read([
    '<OFX><STMTRS><CURDEF>EUR<BANKTRANLIST>',
    '<STMTTRN><TRNTYPE>FEE<DTPOSTED>20260301<FITID>1<MEMO>Fee for a balance <500 EUR',
    '<TRNAMT>-4.90</STMTTRN>',
    '</BANKTRANLIST></STMTRS></OFX>',
  ])
  assert.equal(amounts, '-4.90')
  assert.deepEqual(words, ['/Fee for a balance <500 EUR'])
})

test('a damaged letter gives a warning', async () => {
  // UTF-8 that was encoded twice.
  const { notes } = await read(['Date,Amount EUR,Text', '2026-03-01,-4,Zum BÃ¤cker'])
  assert.equal(notes[0].text, 'BÃ¤cker')
})

const header = ['Date', 'Text', 'Amount EUR']
const day = new Date(march(2))

test('XLSX gives the records of the same CSV, with no question about dates or decimals', async () => {
  const { records } = await read([header, '2026-03-02,"Tea & ""cake""",-4.20', '2026-03-02,Fuel,-1.234'])
  const rows = [
    ['Statement'],
    [],
    header,
    [day, 'Tea &\n"cake"', -4.1 - 0.1],
    [new Date('2026-03-02T23:59:59.7Z'), 'Fuel', -1.234],
  ]

  const workbookStyles = [
    {},
    { inline: true, date1904: true },
    { dateFormat: '[$-407]d\\. mmm yy h:mm', numberFormat: '[Red]0.0 "d"' },
  ]
  for (const options of workbookStyles) {
    assert.deepEqual((await read(xlsxFile({ rows }, options))).records, records)
  }
  assert.equal((await read(xlsxFile({ rows: [header, rows[4]] }))).amounts, '-1.234')
})

test('XLSX: rich text, formulas, a currency in the format, and the number of an unread row', async () => {
  const rich = { xml: '<x:c t="inlineStr"><is><r><t>Te</t></r><r><t>a_x000D_</t></r><rPh><t>ti</t></rPh></is></x:c>' }
  const rows = [
    header,
    [day, rich, { xml: '<c s="2"><f>1-3</f><v>-2</v></c>' }],
    [],
    [day, 'a', { xml: '<c><f>1</f></c>' }],
  ]
  const part = await read(xlsxFile({ rows }, { numberFormat: '[$£-809]0.00' }))

  assert.deepEqual(part.words, ['/Tea'])
  assert.equal(part.amounts, '-2.00')
  assert.equal(part.sums[0].currency, 'GBP')
  assert.deepEqual(part.failed, ['4 amount'])
})

test('XLSX: each sheet is read or named', async () => {
  const table = (amount) => [header, [day, 'Tea', amount]]
  const parts = xlsxParts({
    Cover: [['Bank']],
    A: table(-1),
    B: table(-2),
    Old: table(-3),
    Pending: table(-4),
    Blank: [],
  })
  parts['xl/workbook.xml'] = parts['xl/workbook.xml'].replace('"Old"', '"Old" state="hidden"')

  const { amounts, ignored } = await read(zip(parts))
  assert.equal(amounts, '-1.00 -2.00')
  assert.deepEqual(ignored, ['file [Cover]', 'file [Old]', 'file [Pending]'])
})

test('XLSX: only text cells show the decimal mark of a text cell', async () => {
  const file = (...amounts) => xlsxFile({ rows: [header, ...amounts.map((amount) => [day, 'Tea', amount])] })
  for (const text of ['-1.250', '-1,250']) assert.deepEqual((await read(file(-4.2, text))).questions.open, ['decimal'])

  assert.equal((await read(file(-4.2, -1.234, '-1.250'), { decimal: ',' })).amounts, '-4.20 -1.234 -1250.00')
  assert.equal((await read(file(-4.2, '-3,50', '-1.250'))).amounts, '-4.20 -3.50 -1250.00')
  assert.equal((await read(file(-4.2, '-3.50', '-1.250'))).amounts, '-4.20 -3.50 -1.25')

  const orders = [
    ['Order ID', 'Order Date', 'ASIN', 'Product Name', 'Currency', 'Quantity', 'Total Owed'],
    ...[4.2, '1.250'].map((total) => ['A1', day, 'B1', 'Tea', 'EUR', 1, total]),
  ]
  assert.deepEqual((await read(xlsxFile({ orders }))).questions.open, ['decimal'])
})

test('XLSX: equal payments on two sheets are asked about, and a second copy of the file adds none', async () => {
  const row = [day, 'Tea', -1]
  const oneSheet = await read(xlsxFile({ A: [header, row, row] }))
  assert.equal(oneSheet.count, 2)
  assert.deepEqual(oneSheet.findings, [])

  for (const second of [header, header.with(1, 'Description')]) {
    const file = new File([await xlsxFile({ A: [header, row], B: [second, row] })], 'file')
    const readTwice = async (settled) => {
      const readFiles = () => readExport([file, file], { answers: withUsualSign({ settled }) })

      // The copy's first sheet has only a part of the day.
      const doubts = (await readFiles()).parts.flatMap(({ questions }) => questions.doubts ?? [])
      for (const { id } of doubts.filter(({ kind }) => kind === 'day')) settled[id] = 'repeat'
      const { parts } = await readFiles()
      const ids = new Set(parts.flatMap(({ months }) => [...months.values()].flat()).map(({ id }) => id))
      return { ids: [...ids], questions: parts.at(-1).questions }
    }

    const ids = oneSheet.records.map(({ id }) => id)
    assert.deepEqual((await readTwice({})).questions.open, ['settled'])
    assert.deepEqual((await answering(['payment'], readTwice)).ids, ids)
    assert.deepEqual((await answering(['repeat'], readTwice)).ids, ids.slice(0, 1))
  }
})

test('XLSX: sheets of totals and balances neither add records nor hold up the import', async () => {
  const { amounts, ignored } = await read(
    xlsxFile({
      Cover: [
        ['Start', day, 100],
        ['End', day, 99],
      ],
      Rows: [header, [day, 'Tea', -1]],
      Days: [
        ['Date', 'Balance'],
        [day, 99],
      ],
    }),
  )
  assert.equal(amounts, '-1.00')
  assert.deepEqual(ignored, ['file [Cover]', 'file [Days]'])
  assert.equal((await read(xlsxFile({ Rows: [[day, 'Tea', -1]] }), { currency: 'EUR' })).amounts, '-1.00')
})

test('XLSX: a direction that only the format shows counts', async () => {
  const cases = [
    { numberFormat: '""0.00" Dr"', sign: 'received', expected: '-5.00' },
    { numberFormat: '0.00\\ \\C\\r', sign: 'spent', expected: '5.00' },
    { numberFormat: '[Red]\\-0.00', sign: 'received', expected: '-5.00' },
    { numberFormat: '_-* 0.00_-', sign: 'received', expected: '5.00' },
    { numberFormat: '0.00;-0.00" Dr"', sign: 'received', expected: '5.00' },
    { numberFormat: '[$-407]0.00', sign: 'received', expected: '5.00' },
  ]
  for (const { numberFormat, sign, expected } of cases) {
    const file = xlsxFile({ rows: [header, [day, 'Tea', 5]] }, { numberFormat })
    assert.equal((await read(file, { sign })).amounts, expected, numberFormat)
  }
})

test('XLSX keeps to the limits', async (t) => {
  const before = { ...limits }
  t.after(() => Object.assign(limits, before))
  Object.assign(limits, { table: 10_000, workbook: 100_000 })

  const parts = xlsxParts({ rows: [['x'.repeat(1000)]] })
  const cell = '<c t="s"><v>0</v></c>'
  const cases = [
    { reason: 'too_large', rows: `<row>${cell.repeat(11)}</row>` },
    { reason: 'too_large', rows: ' '.repeat(100_000) },
    { reason: 'zip_ratio', rows: ' '.repeat(1 << 22) },
    { reason: 'too_long', rows: '<row><c r="XFD1"><v>1</v></c></row>' },
    { reason: 'too_many_rows', rows: `<row r="99999999999">${cell}</row>` },
    { reason: 'too_deep', rows: '<a>'.repeat(99) },
    { reason: 'doctype', rows: '<!DOCTYPE a>' },
    { reason: 'damaged', rows: '<row>' },
    { reason: 'damaged', rows: '<row><c t="s"><v>7</v></c></row>' },
  ]
  for (const { reason, rows } of cases) {
    await assert.rejects(read(zip({ ...parts, 'xl/sheet0.xml': `<sheetData>${rows}</sheetData>` })), { reason })
  }
})

test('other formats are named, with what to download', async () => {
  const files = {
    XLS: Uint8Array.of(0xd0, 0xcf, 0x11, 0xe0),
    PDF: '%PDF-1.7',
    QIF: '!Type:CCard\nD1/2/26\nT-1\n^',
    MT940: '{1:F01}{4:\r\n:20:1\r\n:25:2\r\n:60F:C260101EUR1,00',
    'CAMT.054': '<Document><BkToCstmrDbtCdtNtfctn>',
  }

  for (const [format, content] of Object.entries(files)) {
    for (const file of [content, zip({ content })]) {
      await assert.rejects(read(file), { format, message: new RegExp(`${format}.*download.*CSV`) })
    }
  }
})
