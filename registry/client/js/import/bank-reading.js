// Chooses how to read a bank's table. Each doubt (an open question, such as "is this column a fee?") has a few choices.
// A scenario picks one choice for every doubt, and a reading is a scenario checked against the file's balances.
// The best reading wins. The holder is asked about the doubts that the balances do not decide.
import { filledCells } from './bank-columns.js'
import { rowDoubt } from './bank-doubts.js'
import { cellOf, leftOutTest } from './bank-rows.js'
import { Sheet } from './bank-sheet.js'
import { balanceSuspects, keptTotals, placeTotals } from './bank-totals.js'
import { questionGroups } from './statement.js'

/** @import { Pairing } from './bank-currency.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Choices, Origin, Reading } from './bank-sheet.js' */
/** @import { Left } from './bank-totals.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt } from './index.js' */
/** @import { Tally } from './tally.js' */

/** The limit on scenarios times rows. Further doubts are not tried, and the holder is asked instead. */
const maxWork = 2_000_000
/** A small table counts as this many rows, which bounds the number of scenarios. */
const minWorkPerScenario = 2000

/**
 * @typedef {object} ChosenReading
 * @property {Columns} columns
 * @property {Left} left the rows that do not count
 * @property {Set<Row>} kept the rows that count only because the holder says so
 * @property {number[]} unused the money columns that are not the amount
 * @property {(row: Row) => boolean} confirms whether a balance has confirmed a row
 * @property {Pairing} [abroad] set if a currency column is the shop's, and not that of the amount
 */

/**
 * @param {Table} table
 * @param {Columns} columns
 * @param {Origin} origin
 * @param {Tally} tally gets the doubts and notes
 * @returns {Promise<ChosenReading>}
 */
export async function chooseReading(table, columns, origin, tally) {
  /** @type {Left} */
  const left = new Map()
  const whyLeftOut = leftOutTest(table, columns)
  await tally.run.each(table.rows, (row) => {
    const reason = whyLeftOut(row)
    if (reason) left.set(row, reason)
  })

  const body = table.rows.filter((row) => (left.get(row) ?? 'named') === 'named')
  const written = filledCells(body, columns.amount ?? columns.debit ?? columns.credit ?? 0).join('\n')
  const mark = tally.given.decimal ?? (/,\d\d?(\D|$)/.test(written) ? ',' : '.')
  placeTotals(table, columns, mark, left)

  const sheet = new Sheet(table, { columns, origin, mark }, left, tally)
  const best = await bestReading(sheet, tally)
  askCurrency(best, tally)
  const kept = await leaveOut(left, table, sheet, best, tally)
  showOutside(left, sheet, best, tally)

  const differing = sheet.rows[best.firstDiffering] ?? sheet.closing
  // Amounts that lack their direction are wrong under each answer about the sign, so nothing can be assumed.
  if (best.unsigned || (best.differ > 0 && !best.fits))
    { tally.doubt({ ...rowDoubt('balance', differing, best.columns, ['ignore']), firm: best.unsigned }) }
  else if (best.differ > 0) { tally.note('gap', differing.line) }

  const unchecked = new Set(best.unchecked.filter(({ value }) => value !== 0).map(({ at }) => sheet.rows[at]))
  /** @param {Row} row */
  const isFollowed = (row) => !unchecked.has(row) && best.currencies.has(cellOf(row, best.columns.currency))
  /** @param {Row} row */
  const confirms = (row) => isConfirmed(best) && !kept.has(row) && (best.bridged || isFollowed(row))
  const unused = [columns.amount ?? -1, ...sheet.others].filter((i) => i >= 0 && i !== best.columns.amount)
  const abroad = best.pairing?.shop === best.columns.currency ? undefined : best.pairing
  return { columns: best.columns, left, kept, unused, confirms, abroad }
}

/** @param {Reading} reading */
const isConfirmed = ({ fits, differ }) => fits && differ === 0

/** All combinations of choices that are worth the work. @param {Doubt[]} doubts @param {Choices} settled @param {number} rows */
function waysOf(doubts, settled, rows) {
  /** @type {Choices[]} */
  let ways = [{}]
  const untried = new Set()
  for (const { id, choices } of doubts) {
    const work = ways.length * choices.length * Math.max(rows, minWorkPerScenario)
    let candidates = choices
    if (choices.includes(settled[id])) {
      candidates = [settled[id]]
    } else if (work > maxWork || untried.has(id)) {
      untried.add(id)
      candidates = choices.slice(0, 1)
    }
    ways = ways.flatMap((way) => {
      const possible = candidates.filter((choice) => candidates.length === 1 || !isRoleTaken(way, choice))
      return possible.map((choice) => ({ ...way, [id]: choice }))
    })
  }
  return { ways, untried }
}

/** Only one column can be the fee, and only one the amount. @param {Choices} way @param {string} choice */
const isRoleTaken = (way, choice) => (choice === 'fee' || choice === 'amount') && Object.values(way).includes(choice)

/** @param {Reading} reading @param {Reading} other */
function isBetter(reading, other) {
  if (reading.rank !== other.rank) return reading.rank > other.rank
  return reading.fits && reading.agree > other.agree
}

/** Returns the best reading, and reports the doubts that the balances leave open. @param {Sheet} sheet @param {Tally} tally */
async function bestReading(sheet, tally) {
  const doubts = sheet.doubts()
  const settled = tally.given.settled ?? {}
  const { ways, untried } = waysOf(doubts, settled, sheet.rows.length)

  const readings = []
  for (const way of ways) {
    for (const reading of await sheet.readings(way)) readings.push(reading)
    await tally.run.rest()
  }

  const best = readings.reduce((leader, reading) => (isBetter(reading, leader) ? reading : leader))
  // A doubt stays open if an equally good reading chooses otherwise, and gives another result.
  const rivals = readings.filter(({ rank, outcome, isGuess }) =>
    rank === best.rank && outcome !== best.outcome && (isGuess || !best.isGuess))
  /** @param {string} id */
  const isOpen = (id) => untried.has(id) || rivals.some(({ way }) => way[id] !== best.way[id])

  // The sums may need one of several rows that are called a balance to be a payment, and not say which.
  const named = [...sheet.named.values()]
  const ambiguous = named.some((id) => best.way[id] === 'payment' && isOpen(id)) ? named.filter(isOpen) : []
  for (const doubt of doubts) {
    const { id } = doubt
    const dropsOnSuspicion = sheet.suspected.has(id) && best.way[id] === 'unbooked'
const needsAnswer = isOpen(id) && !sheet.quiet.has(id)
if (settled[id] || dropsOnSuspicion || needsAnswer) { tally.doubt(doubt, best.way[id]) }
    else if (ambiguous.includes(id)) { tally.doubt({ ...doubt, optional: true }, best.way[id]) }
  }
  if (best.ends) tally.doubt(best.ends, settled[best.ends.id] ?? 'payment')
  return best
}

/** Asks whether the amount is in the shop's currency, unless headings or balances say so. @param {Reading} best @param {Tally} tally */
function askCurrency(best, tally) {
  const { pairing, columns } = best
  if (!pairing) return

  const { shop, example, doubt } = pairing
  const applies = columns.currency === shop
  const isProved = pairing.varies && best.fits && (best.bridged || best.shopCurrencies.has(cellOf(example, shop)))
  const isOnlyAmount = pairing.rival === undefined && applies && best.isGuess
  const isOpen = pairing.applies === undefined && !isProved && !isOnlyAmount

  const assumed = applies ? 'yes' : 'no'
  if (isOpen || tally.given.settled?.[doubt.id]) tally.doubt(doubt, doubt.firm ? undefined : assumed)
}

/** Shows the dated rows that count although the running balance does not reach them. Those that the holder rejects are added to `leftOut`.
 * @param {Left} left @param {Sheet} sheet @param {Reading} best @param {Tally} tally */
function showOutside(left, sheet, { bridged, before, after, between, balance, columns }, tally) {
  if (bridged || before.length + after.length === 0) return

  // A bank that prints one balance a day has included the other rows of the first day.
  const daily = between > before.length ? sheet.rows.filter((row) => cellOf(row, balance)) : []
  const days = new Set(daily.map((row) => cellOf(row, columns.date)))

  for (const end of [before.filter(({ day }) => !days.has(day)), after]) {
    const rows = end.filter(({ value, day }) => value !== 0 && day).map(({ at }) => sheet.rows[at]).filter((row) => !left.has(row))
for (const group of questionGroups(rows)) {
      const doubt = { ...rowDoubt('row', group[0], columns, ['payment', 'balance']), count: group.length, optional: true }
      const answer = tally.doubt(doubt, 'payment')
      if (answer !== 'balance') continue

      for (const row of group) left.set(row, 'no_transaction')
    }
  }
}

/** Applies the reading to `leftOut`, and returns the rows that the holder keeps although the reading has left them out.
 * @param {Left} left @param {Table} table @param {Sheet} sheet @param {Reading} best @param {Tally} tally */
async function leaveOut(left, table, sheet, best, tally) {
  for (const [row, id] of sheet.named) { if (best.way[id] === 'payment') left.delete(row) }

  const dropped = new Map(best.dropped)
  const places = [...sheet.rows.keys()].filter((at) => !dropped.has(at) && !left.has(sheet.rows[at]))
  const counted = await sheet.payments(places, best)
const payments = counted.map(({ at, value, balance }) => ({ row: sheet.rows[at], value, balance }))
  const { columns, bridged } = best
  const ledger = { table, columns, mark: sheet.mark, payments, stated: sheet.stated, confirmed: isConfirmed(best), bridged }

  const kept = new Set(keptTotals(left, ledger, tally))
  for (const row of kept) left.delete(row)
  for (const [at, reason] of dropped) left.set(sheet.rows[at], reason)

  for (const row of balanceSuspects(ledger)) {
    const answer = tally.doubt({ ...rowDoubt('row', row, columns, ['payment', 'balance']), optional: true }, 'payment')
    if (answer === 'balance') left.set(row, 'no_transaction')
  }

  return kept
}
