// Generates a random ledger for March 2026, and writes it as a bank's CSV or XLSX in a random layout. Amounts are in
// cents.
//
// Each draw function makes random choices. A role is what a column holds, such as 'date'; the role 'shop' is the amount
// in the shop's currency. A doubt is a question to the holder about what the file leaves open.
import { csv } from './exports.js'
import { march, xlsxFile } from './formats.js'
import { languages } from './layout-languages.js'
import { randomChoices } from './random.js'

/**
 * @typedef {object} GeneratedFile
 * @property {string} text
 * @property {Uint8Array} [file] the workbook, which is imported in place of the text
 * @property {Record<number, number>} days the correct sum of each day of March
 * @property {string[]} [shops] words that the records must have
 * @property {object} truth the correct answers to the import's questions
 * @property {(doubt: object) => string} settle returns the correct choice for a doubt
 */

/**
 * @param {(n: number) => number} below a seeded source of random integers
 * @returns {Promise<GeneratedFile>}
 */
export async function drawLayout(below, asWorkbook = false) {
  const random = randomChoices(below)
  const style = drawStyle(random)
  const ledger = drawLedger(random, style)
  const rows = drawRows(random, style, ledger)

  const groupsThousands = random.oneIn(2)
  const hasTypedCells = asWorkbook && !random.oneIn(4) // some banks write every cell as text
  const format = { ...style, groupsThousands, hasTypedCells }
  const roles = drawColumnRoles(random, style)
  const writers = cellWriters(format)

  const above = drawPaymentsAbove(random, format, roles)
  const top = [...above.lines, ...drawTitleAndHeader(random, format, ledger, roles)]
  const body = rows.map((row) => roles.map((role) => writers[role](row)))
  const footer = random.oneIn(4) ? [['End of statement']] : []
  const lines = [...top, ...body, ...footer, ...drawSmallPrint(random)]

  const rowAt = (line) => (line <= above.lines.length ? above.payments[0] : rows[line - top.length - 1])

  return {
    file: asWorkbook ? await drawWorkbook(random, lines) : undefined,
    text: csv(lines, random.pick(',', ';', '\t', '|')),
    days: sumsByDay([...above.payments, ...ledger.booked]),
    shops: style.has.accounts ? ledger.booked.map(({ text }) => text) : [],
    settle: (doubt) => correctChoice(doubt, rowAt(doubt.row), style, roles),
    truth: correctAnswers(style, roles, rows),
  }
}

/** Chooses the bank's conventions: its words, formats and optional columns. */
function drawStyle({ pick, oneIn, nonsenseWord }) {
  const language = pick(...languages)
  const headings = { ...language.headings, status: pick(language.headings.status, nonsenseWord()) }
  const unknownStatuses = { booked: nonsenseWord(), pending: nonsenseWord(), declined: nonsenseWord() }
  const statuses = pick(language.statuses, language.statuses, unknownStatuses, { ...language.statuses, booked: '' })
  const decimal = pick('.', ',')
  const dateOrder = pick('dmy', 'mdy', 'ymd')

  // A card reverses the signs, a flag is a column for the direction, and the split styles have debit and credit
  // columns.
  const splitStyles = headings.debit ? ['split', 'split minus', 'credit minus'] : []
  const signs = pick('signed', 'signed', 'card', 'flag', ...splitStyles)
  const isSplit = splitStyles.includes(signs)
  const signFactor = signs === 'card' ? -1 : 1

  const has = { fee: oneIn(4), status: oneIn(3), balance: oneIn(2), foreign: oneIn(4) }
  const onlyAbroad = oneIn(3) // other rows have neither the shop's amount nor its currency
  if (has.foreign) {
    const variants = ['Original amount', 'Currency Amount', 'Local amount', nonsenseWord()].map((shop) => ({ shop }))
    if (!onlyAbroad && !isSplit) variants.unshift({ shop: headings.amount, amount: headings.billed })
    if (!onlyAbroad && !isSplit) variants.push({ shop: headings.amount, amount: pick('Local amount', 'Amount in EUR') })
    Object.assign(headings, pick(...variants))
  }
  headings.rate = pick('Exchange rate', 'Kurs')

  // The column that is called the payee may have only account numbers, beside shops under an unknown heading.
  has.accounts = oneIn(8)
  if (has.accounts)
    Object.assign(headings, { account: pick('Payee', 'Empfänger', 'Counterparty'), text: nonsenseWord() })

  // The summary says where the opening and closing balances appear. A filtered export lacks one row.
  const summary = pick('', '', 'titles', 'rows', 'rows and turnovers', 'carried')
  const isFiltered = has.balance && !summary && oneIn(5)

  // Without decimals, only a heading shows that a further column has money. So such a table has no unnamed ones.
  const cents = !has.foreign && !summary && oneIn(4) ? pick('named', 'unnamed') : ''
  if (cents === 'named') {
    for (const role of ['amount', 'debit', 'credit', 'fee', 'balance']) headings[role] += ' (cents)'
  } else if (cents) {
    Object.assign(headings, { fee: 'Fee', balance: 'Balance' })
  }

  return {
    ...language,
    cents,
    headings,
    statuses,
    decimal,
    dateOrder,
    signs,
    isSplit,
    signFactor,
    has,
    onlyAbroad,
    summary,
    isFiltered,
  }
}

/** Generates the payments, the oldest first. A few have a text that looks like a balance. */
function drawLedger({ below, pick, oneIn }, { has, labels, isFiltered }) {
  const opening = below(300_000) - 50_000
  const count = 4 + below(12)
  const payments = []
  let balance = opening
  let day = 1

  for (let i = 0; i < count; i++) {
    const status = has.status && i > 1 && oneIn(5) ? 'declined' : 'booked'
    const sign = oneIn(4) ? 1 : -1
    const value = sign * (100 + below(pick(5000, 200_000)))
    const fee = has.fee && oneIn(3) ? 10 + below(300) : 0
    if (status === 'booked') balance += value - fee
    day += below(3)

    const text = i === 2 && oneIn(8) ? 'Closing balance of loan' : `Shop ${'ABCDEFGHIJKLMNOP'[i]}`

    // A purchase abroad also has an amount in USD, at a rate of 1.17.
    const foreign = has.foreign && oneIn(3) ? Math.round(value * 1.17) : undefined
    payments.push({ day, text, value, fee, status, foreign, balance: status === 'booked' ? balance : undefined })
  }

  if (oneIn(8)) pick(payments[0], payments.at(-1)).text = labels.closing
  if (isFiltered) payments.splice(1 + below(payments.length - 2), 1)
  const booked = payments.filter(({ status }) => status === 'booked')
  return { payments, booked, opening, closing: balance, lastDay: day }
}

/** Returns the rows of the table: the payments, and perhaps a pending row, balances and totals. */
function drawRows({ pick, oneIn, nonsenseWord }, { has, labels, summary, isFiltered }, ledger) {
  const { opening, closing, lastDay } = ledger
  const rows = [...ledger.payments]

  // Without a status, only the missing balance tells that a row is pending.
  const canShowPending = has.status || (has.balance && !isFiltered)
  if (canShowPending && oneIn(3)) rows.push({ day: lastDay, text: 'Kiosk', value: -450, status: 'pending' })

  const netValues = ledger.booked.map(({ value, fee }) => value - fee)
  const spent = netValues.reduce((sum, value) => sum + Math.min(value, 0), 0)
  const received = netValues.reduce((sum, value) => sum + Math.max(value, 0), 0)
  const totalRow = (day, text, value) => ({ day, text, value, isSummary: true })
  const balanceRow = (day, text, value) => ({ ...totalRow(day, text, value), balance: value })

  if (summary.startsWith('rows')) {
    rows.unshift(balanceRow(1, labels.opening, opening))
    if (summary === 'rows and turnovers') {
      rows.push(totalRow(lastDay, labels.turnover, spent), totalRow(lastDay, labels.turnover, received))
    }
    rows.push(balanceRow(lastDay, labels.closing, closing))
  }

  if (summary === 'carried') {
    const texts = ['Balance from last statement', 'Saldo fra forrige faktura']
    if (has.balance) texts.push(nonsenseWord())
    rows.unshift(balanceRow(1, pick(...texts), opening))
  }

  // Half of the files list the newest row first. Some end with the totals of debits and credits.
  if (oneIn(2)) rows.reverse()
  if (!summary && !isFiltered && oneIn(3)) {
    const texts = [
      ['Total debits', 'Total credits'],
      ['Summe Soll', 'Summe Haben'],
    ]
    if (has.balance) texts.push([nonsenseWord(), nonsenseWord()])

    const [debitText, creditText] = pick(...texts)
    rows.push(totalRow(31, debitText, spent), totalRow(31, creditText, received))
  }

  return rows
}

/** Returns the role of each column, in random order. Debit and credit stay together. */
function drawColumnRoles({ below, oneIn }, { has, signs, isSplit }) {
  const roles = ['date', 'text', isSplit ? ['debit', 'credit'] : 'amount']
  if (has.accounts) roles.push('account')
  if (has.foreign) roles.push('shop')
  if (has.foreign && oneIn(2)) roles.push('rate')
  if (signs === 'flag') roles.push('direction')
  if (has.fee) roles.push('fee')
  if (has.balance) roles.push('balance')
  if (has.status) roles.push('status')
  if (has.foreign || oneIn(2)) roles.push('currency')

  const ranked = roles.map((role) => ({ role, rank: below(100) }))
  return ranked.sort((a, b) => a.rank - b.rank).flatMap(({ role }) => role)
}

function numberCell(cents, { decimal, groupsThousands, hasTypedCells, cents: inCents }) {
  if (inCents) return String(cents)
  if (hasTypedCells) return cents / 100
  const text = (cents / 100).toFixed(2).replace('.', decimal)
  const separator = decimal === '.' ? ',' : '.'
  return groupsThousands ? text.replace(/\B(?=\d{3}[.,])/, separator) : text
}

function dateCell(day, { dateOrder, hasTypedCells }) {
  if (hasTypedCells) return new Date(march(day))
  const dd = String(day).padStart(2, '0')
  const formats = { dmy: `${dd}.03.2026`, mdy: `03/${dd}/2026`, ymd: `2026-03-${dd}` }
  return formats[dateOrder]
}

/** Returns, for each role of a column, the function that writes a row's cell. */
function cellWriters(format) {
  const { signs, signFactor, directions, statuses, has, onlyAbroad } = format
  const number = (cents) => numberCell(cents, format)
  const signed = (value) => number(signs === 'flag' ? Math.abs(value) : signFactor * value)
  const debitFactor = signs === 'split minus' ? 1 : -1
  const creditFactor = signs === 'credit minus' ? -1 : 1
  const homeCurrency = has.foreign && onlyAbroad ? '' : 'EUR'

  return {
    date: ({ day }) => dateCell(day, format),
    text: ({ text }) => text,
    account: ({ day }) => (day % 2 ? `3300 11 223${day}` : `NL91ABNA04171643${10 + day}`),
    amount: ({ value }) => signed(value),
    debit: ({ value }) => (value < 0 ? number(debitFactor * value) : ''),
    credit: ({ value }) => (value >= 0 ? number(creditFactor * value) : ''),
    direction: ({ value }) => (value < 0 ? directions.debit : directions.credit),
    fee: ({ fee = 0 }) => number(fee),
    balance: ({ balance }) => (balance === undefined ? '' : number(signFactor * balance)),
    currency: ({ foreign }) => (foreign ? 'USD' : homeCurrency),
    shop: ({ value, foreign }) => (onlyAbroad && !foreign ? '' : signed(foreign ?? value)),
    rate: ({ foreign }) => (foreign ? number(117) : ''),
    status: ({ status }) => statuses[status] ?? '',
  }
}

/** Sometimes returns a repayment above the header: in a table of its own, or as a row of the main table. */
function drawPaymentsAbove({ below, oneIn, nonsenseWord }, format, roles) {
  if (format.cents || !oneIn(8)) return { payments: [], lines: [] }

  const payment = { day: 1, text: 'Repayment', value: 100 + below(90_000), fee: 0, status: 'booked' }
  const writers = cellWriters(format)
  if (!format.has.balance && !format.summary && oneIn(2)) {
    return { payments: [payment], lines: [roles.map((role) => writers[role](payment))] }
  }

  const header = oneIn(2) ? ['Description', 'Amount'] : [nonsenseWord(), nonsenseWord()]
  const row = [writers.date(payment), payment.text, numberCell(payment.value, format)]
  return { payments: [payment], lines: [[nonsenseWord(), ...header], row] }
}

/** Sentences that look like a header once they are split at their commas. */
const misleadingTitles = [
  ['Statement of all transactions', 'by date', 'amount and description'],
  ['Sorted by date', 'then by amount'],
]

function drawTitleAndHeader(random, format, { opening, closing }, roles) {
  const { pick, oneIn } = random
  const { headings, labels, signFactor, summary } = format
  const header = oneIn(5) ? twoRowHeader(roles, headings, oneIn(2)) : [roles.map((role) => headings[role])]

  const title = oneIn(8) ? [pick(...misleadingTitles)] : []
  title.push(...drawSmallPrint(random))
  if (summary === 'titles') {
    title.push([labels.opening, numberCell(signFactor * opening, format)])
    title.push([labels.closing, numberCell(signFactor * closing, format)])
  }
  return [...title, ...header]
}

/** Splits a header into two rows, as a bank does that merges cells. */
function twoRowHeader(roles, headings, keepsDateOnTop) {
  const lowerRoles = keepsDateOnTop ? ['debit', 'credit'] : ['debit', 'credit', 'date', 'text']
  const upper = roles.map((role) => {
    if (role === 'debit') return headings.amount
    return lowerRoles.includes(role) ? '' : headings[role]
  })

  const lower = roles.map((role) => (lowerRoles.includes(role) ? headings[role] : ''))
  return lower.some(Boolean) ? [upper, lower] : [upper]
}

/** Sometimes returns many lines of text, as banks print them above or below a table. */
function drawSmallPrint({ below, oneIn, nonsenseWord }) {
  const length = oneIn(8) ? 30 + below(50) : 0
  return Array.from({ length }, () => [nonsenseWord()])
}

function drawWorkbook({ pick, oneIn }, lines) {
  const options = {
    inline: oneIn(2),
    date1904: oneIn(4),
    dateFormat: pick(undefined, 'dd/mm/yyyy', 'm/d/yy h:mm'),
    numberFormat: pick('General', '#,##0.00;[Red]\\-#,##0.00'),
  }
  return xlsxFile({ lines }, options)
}

function sumsByDay(payments) {
  const days = {}
  for (const { day, value, fee } of payments) days[day] = (days[day] ?? 0) + value - fee
  return days
}

function correctAnswers({ signs, has, dateOrder, decimal }, roles, rows) {
  const columns = {}
  for (const [i, role] of roles.entries()) {
    if (!['balance', 'shop', 'rate', 'account'].includes(role)) columns[role] = i
  }

  if (has.foreign) delete columns.currency
  const unsignedIsSpent = signs === 'card' || (signs === 'flag' && rows.every(({ value }) => value < 0))
  return { columns, dateOrder, decimal, sign: unsignedIsSpent ? 'spent' : 'received', currency: 'EUR' }
}

/** Answers a doubt of the import. `row` is the generated row that it points to, if any. */
function correctChoice({ id, kind, text }, row, { headings, statuses, directions, cents }, roles) {
  switch (kind) {
    case 'status':
      return text === statuses.booked ? 'booked' : 'unbooked'
    case 'direction':
      return text === directions.debit ? 'spent' : 'received'
    case 'column':
      if (text === headings.amount) return 'amount'
      return text === headings.fee ? 'fee' : 'ignore'
    case 'currency':
      // The id ends with the number of the amount's column. Only the shop's amount is in the shop's currency.
      return id.endsWith(`-${roles.indexOf('shop') + 1}`) ? 'yes' : 'no'
    case 'row':
      return row && (row.isSummary || row.status !== 'booked') ? 'balance' : 'payment'
    case 'unit':
      return cents ? 'cents' : 'whole'
    case 'conversion':
      return id === `conversion:${roles.indexOf('amount') + 1}` ? 'converted' : 'original'
    case 'table':
    case 'minus':
      return 'received'
    case 'balance':
      return 'ignore'
  }
}
