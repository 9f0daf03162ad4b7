// Draws a ledger at random, and writes it as OFX or CAMT. The results have the form of drawLayout's. Amounts are in cents.
import { camtFile, ofxFile } from './formats.js'

function drawLedger(below) {
  const opening = below(300_000) - 50_000
  let balance = opening
  let day = 1
  const rows = Array.from({ length: 3 + below(10) }, (_, i) => {
    const value = (below(4) === 0 ? 1 : -1) * (100 + below(200_000))
    balance += value
    day += below(3)
    return { day, value, balance, text: i === 1 && below(6) === 0 ? 'Closing balance of loan' : `Shop ${'ABCDEFGHIJKL'[i]}` }
  })

  const days = {}
  for (const row of rows) days[row.day] = (days[row.day] ?? 0) + row.value
  return { rows, opening, closing: balance, days }
}

export function drawOFX(below) {
  const pick = (...all) => all[below(all.length)]
  const { rows, opening, closing, days } = drawLedger(below)
  const signs = pick('signed', 'signed', 'none', 'reversed')
  const listed = signs === 'reversed' ? 'none' : pick('none', 'ends', 'days')
  const labels = pick(['Saldo Anterior', 'Saldo do dia'], ['Opening balance', 'Closing balance'], ['Alussa', 'Lopussa'])
  const balanceId = pick('', undefined)
  const balanceLine = (day, value, text) => ({ day, value, text, type: value < 0 ? 'DEBIT' : 'CREDIT', id: balanceId, sums: true })

  const lines = listed === 'none' ? [] : [balanceLine(1, opening, labels[0])]
  for (const [i, row] of rows.entries()) {
    const types = row.value < 0 ? ['DEBIT', 'POS', 'ATM', 'CHECK', 'FEE', 'REPEATPMT'] : ['CREDIT', 'DEP', 'DIRECTDEP', 'DIV']
    const others = signs === 'reversed' ? [] : ['XFER', 'OTHER', row.value < 0 ? 'PAYMENT' : 'INT']
    lines.push({ ...row, type: pick(...types, ...others) })

    const next = rows[i + 1]
    if (listed === 'days' ? next?.day !== row.day : listed === 'ends' && !next) lines.push(balanceLine(row.day, row.balance, labels[1]))
  }
  if (below(2) === 0) lines.reverse()

  const mark = pick('.', ',')
  const number = (cents) => (cents / 100).toFixed(2).replace('.', mark)
  const written = (value) => number({ signed: value, none: Math.abs(value), reversed: -value }[signs])
  const ledger = pick({}, { ledger: number(closing) }, { ledger: number(closing - 999), asOf: '20260420' })
  const text = ofxFile(lines.map(({ type, day, value, text, id }) => [type, day, written(value), text, id]),
    { ...ledger, isXML: below(2) === 0, isCard: signs === 'reversed' })

  const settle = ({ kind, row }) => ({
    direction: lines[row - 1].value < 0 ? 'spent' : 'received',
    row: lines[row - 1].sums ? 'balance' : 'payment',
    balance: 'ignore',
  })[kind]
  return { text, days, settle, truth: { sign: signs === 'signed' ? 'received' : 'spent' } }
}

export function drawCAMT(below) {
  const pick = (...all) => all[below(all.length)]
  const { rows, opening, closing, days } = drawLedger(below)
  const booked = pick('BOOK', 'BOOK', 'Kirjattu')
  const entries = rows.map(({ day, value, text }) =>
    ({ day, amount: value / 100, status: booked, debtor: value < 0 ? 'Ana' : text, creditor: value < 0 ? text : 'Ana' }))
  if (below(3) === 0) entries.push({ day: 30, amount: -4.5, status: pick('PDNG', 'INFO', 'Odottaa') })

  const first = [pick('OPBD', 'PRCD'), opening / 100]
  const interim = ['ITBD', rows[1].balance / 100]
  const last = [pick('CLBD', 'ITBD'), closing / 100]
  const whole = [{ balances: [first, ['CLAV', 7777], last], entries }]
  const pages = [{ balances: [first, interim], entries: entries.slice(0, 2) }, { balances: [interim, last], entries: entries.slice(2) }]
  const incomplete = [{ balances: [first, last], entries: entries.slice(1) }]
  const statements = below(40) === 0 ? incomplete : pick(whole, pages, [{ entries }])

  const settle = ({ kind, text }) => ({ status: text === booked ? 'booked' : 'unbooked', balance: 'ignore' })[kind]
  return { text: camtFile(statements, { isReport: below(2) === 0, version: pick(2, 8) }), days, settle, truth: {} }
}
