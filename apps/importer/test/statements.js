// Generates a random ledger, and writes it as OFX or CAMT. Each result is a GeneratedFile (see layouts.js):
//   - `text` is the file, and `days` has the correct sum of each day.
//   - `truth` has the correct answers to the importer's questions about the whole file.
//   - `settle` returns the correct answer to a doubt, which is a question about one line, status or balance.
//
// Amounts are in cents, and `below(n)` returns a seeded random integer from 0 to n - 1.
import { camtFile, ofxFile } from './formats.js'
import { randomChoices } from './random.js'

/** Generates payments with their running balance, and the sum of each day. A few are worded like a balance. */
function drawLedger(below) {
  const opening = below(300_000) - 50_000
  let balance = opening
  let day = 1
  const payments = Array.from({ length: 3 + below(10) }, (_, i) => {
    const value = (below(4) === 0 ? 1 : -1) * (100 + below(200_000))
    balance += value
    day += below(3)

    return {
      day,
      value,
      balance,
      text: i === 1 && below(6) === 0 ? 'Closing balance of loan' : `Shop ${'ABCDEFGHIJKL'[i]}`,
    }
  })

  const days = {}
  for (const payment of payments) days[payment.day] = (days[payment.day] ?? 0) + payment.value
  return { payments, opening, closing: balance, days }
}

/** Generates an OFX statement of a bank account or a credit card. */
export function drawOFX(below) {
  const { pick, oneIn } = randomChoices(below)
  const { payments, opening, closing, days } = drawLedger(below)

  // Which amounts have a minus: money spent ('signed'), none at all, or money received ('reversed', for a card).
  const signStyle = pick('signed', 'signed', 'none', 'reversed')

  // Some banks list balances as transactions: at both ends, or after each day.
  const listedBalances = signStyle === 'reversed' ? 'none' : pick('none', 'ends', 'days')
  const [openingLabel, closingLabel] = pick(
    ['Saldo Anterior', 'Saldo do dia'],
    ['Opening balance', 'Closing balance'],
    ['Alussa', 'Lopussa'],
  )
  const balanceId = pick('', undefined) // no id, or the default of ofxFile
  const balanceLine = (day, value, text) => ({
    day,
    value,
    text,
    type: value < 0 ? 'DEBIT' : 'CREDIT',
    id: balanceId,
    isBalance: true,
  })

  const lines = listedBalances === 'none' ? [] : [balanceLine(1, opening, openingLabel)]
  for (const [i, payment] of payments.entries()) {
    const types =
      payment.value < 0 ? ['DEBIT', 'POS', 'ATM', 'CHECK', 'FEE', 'REPEATPMT'] : ['CREDIT', 'DEP', 'DIRECTDEP', 'DIV']
    const ambiguousTypes = signStyle === 'reversed' ? [] : ['XFER', 'OTHER', payment.value < 0 ? 'PAYMENT' : 'INT']
    lines.push({ ...payment, type: pick(...types, ...ambiguousTypes) })

    const next = payments[i + 1]
    const endsDay = next?.day !== payment.day
    const hasBalance = (listedBalances === 'days' && endsDay) || (listedBalances === 'ends' && !next)
    if (hasBalance) lines.push(balanceLine(payment.day, payment.balance, closingLabel))
  }

  if (oneIn(2)) lines.reverse()

  const mark = pick('.', ',')
  const number = (cents) => (cents / 100).toFixed(2).replace('.', mark)

  // The closing balance is absent, correct, or that of a later day. OFX calls it the ledger balance.
  const balanceOptions = pick({}, { ledger: number(closing) }, { ledger: number(closing - 999), asOf: '20260420' })
  const transactions = lines.map(({ type, day, value, text, id }) => {
    const amountByStyle = { signed: value, none: Math.abs(value), reversed: -value }
    return [type, day, number(amountByStyle[signStyle]), text, id]
  })
  const text = ofxFile(transactions, { ...balanceOptions, isXML: oneIn(2), isCard: signStyle === 'reversed' })

  const settle = ({ kind, row: lineNumber }) => {
    const line = lines[lineNumber - 1]
    if (kind === 'direction') return line.value < 0 ? 'spent' : 'received'
    if (kind === 'row') return line.isBalance ? 'balance' : 'payment'
    if (kind === 'balance') return 'ignore'
  }

  // `sign` says what an amount without a sign means.
  return { text, days, settle, truth: { sign: signStyle === 'signed' ? 'received' : 'spent' } }
}

/** Generates a CAMT statement or report: whole, in two pages, without balances, or (rarely) lacking a payment. */
export function drawCAMT(below) {
  const { pick, oneIn } = randomChoices(below)
  const { payments, opening, closing, days } = drawLedger(below)

  // Kirjattu (booked) and Odottaa (pending) are statuses that the importer does not know.
  const booked = pick('BOOK', 'BOOK', 'Kirjattu')
  const entries = payments.map(({ day, value, text }) => ({
    day,
    amount: value / 100,
    status: booked,
    debtor: value < 0 ? 'Ana' : text,
    creditor: value < 0 ? text : 'Ana',
  }))
  if (oneIn(3)) entries.push({ day: 30, amount: -4.5, status: pick('PDNG', 'INFO', 'Odottaa') })

  // OPBD and PRCD are opening balances, ITBD is an interim one, and CLBD the closing one. CLAV must be ignored.
  const first = [pick('OPBD', 'PRCD'), opening / 100]
  const interim = ['ITBD', payments[1].balance / 100]
  const last = [pick('CLBD', 'ITBD'), closing / 100]
  const whole = [{ balances: [first, ['CLAV', 7777], last], entries }]
  const pages = [
    { balances: [first, interim], entries: entries.slice(0, 2) },
    { balances: [interim, last], entries: entries.slice(2) },
  ]

  // The first payment is missing, so the imported sums cannot match `days`. The importer must raise a doubt about the
  // balance, and import-law.mjs then counts the file as refused instead of silently wrong.
  const incomplete = [{ balances: [first, last], entries: entries.slice(1) }]
  const statements = oneIn(40) ? incomplete : pick(whole, pages, [{ entries }])

  const settle = ({ kind, text }) => {
    if (kind === 'status') return text === booked ? 'booked' : 'unbooked'
    if (kind === 'balance') return 'ignore'
  }
  return { text: camtFile(statements, { isReport: oneIn(2), version: pick(2, 8) }), days, settle, truth: {} }
}
