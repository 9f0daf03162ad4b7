// Chooses how to read a bank's table. Each doubt (an open question, such as "is this column a fee?") has a few choices.
// A scenario picks one choice for every doubt, and a reading is a scenario checked against the file's balances.
// The best reading wins. The holder is asked about the doubts that the balances do not decide.
//
// The tally collects the records, skipped rows and questions of an import. A reading's `agree` and `differ` count the
// balances that its payments do and do not explain. Its other members are described at Score in bank-scorer.js and
// BalanceCheck in balance.js.
import { filledCells } from './bank-columns.js'
import { findConversion } from './bank-converted.js'
import { rowDoubt } from './bank-doubts.js'
import { cellOf, leftOutTest } from './bank-rows.js'
import { columnDoubtId, TableScorer } from './bank-scorer.js'
import { askAboutTotals, balanceSuspects, classifyTotals } from './bank-totals.js'
import { questionGroups } from './statement.js'

/** @import { Conversion } from './bank-converted.js' */
/** @import { Pairing } from './bank-currency.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Origin, Reading, Scenario } from './bank-scorer.js' */
/** @import { LeftOutRows } from './bank-totals.js' */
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
 * @property {LeftOutRows} leftOut the rows that do not count
 * @property {Set<Row>} kept the rows that count only because the holder says so
 * @property {number[]} unused the money columns that are not the amount
 * @property {(row: Row) => boolean} confirms whether a balance has confirmed a row
 * @property {(row: Row) => boolean} hasBalance whether the running balance has confirmed it
 * @property {Pairing} [shopPairing] set if a currency column is the shop's, and not that of the amount
 * @property {Conversion} [conversion] set if foreign rows take their amount from another column
 */

/**
 * Decides which columns and rows of a table count, and reports what remains uncertain.
 * @param {Table} table
 * @param {Columns} columns
 * @param {Origin} origin
 * @param {Tally} tally gets the doubts and notes
 * @returns {Promise<ChosenReading>}
 */
export async function chooseReading(table, columns, origin, tally) {
  /** @type {LeftOutRows} */
  const leftOut = new Map()
  const whyLeftOut = leftOutTest(table, columns)
  await tally.run.each(table.rows, (row) => {
    const reason = whyLeftOut(row)
    if (reason) leftOut.set(row, reason)
  })

  // Guess the decimal mark from the rows that may be payments, which include those labelled as a balance.
  const body = table.rows.filter((row) => (leftOut.get(row) ?? 'balance_label') === 'balance_label')
  const amountTexts = filledCells(body, columns.amount ?? columns.debit ?? columns.credit ?? 0).join('\n')
  const mark = tally.allAnswers.decimal ?? (/,\d\d?(\D|$)/.test(amountTexts) ? ',' : '.')
  classifyTotals(table, columns, mark, leftOut)

  const scorer = new TableScorer(table, { columns, origin, mark }, leftOut, tally)
  const { best, conversion } = await bestReading(table, scorer, tally)
  askCurrency(best, tally)
  const isConverted = conversion !== undefined && askConversion(conversion, tally)

  const kept = await applyReading(leftOut, table, scorer, best, tally)
  askAboutUncheckedRows(leftOut, scorer, best, tally)

  const differingRow = scorer.rows[best.firstDiffering] ?? scorer.closing

  // Amounts that lack their direction are wrong under each answer about the sign.
  if (best.unsigned || (best.differ > 0 && !best.fits)) {
    tally.addDoubt(rowDoubt('balance', differingRow, best.columns, ['ignore']))
  } else if (best.differ > 0) {
    tally.addNote('gap', differingRow.line)
  }

  // A row is confirmed if no balance differs, and the totals or the running balance include the row.
  const unchecked = new Set(best.unchecked.filter(({ value }) => value !== 0).map(({ at }) => scorer.rows[at]))
  /** @param {Row} row */
  const isFollowed = (row) => !unchecked.has(row) && best.currencies.has(cellOf(row, best.columns.currency))
  /** @param {Row} row */
  const confirms = (row) => isConfirmed(best) && !kept.has(row) && (best.matchesTotals || isFollowed(row))
  const unused = [columns.amount ?? -1, ...scorer.otherMoneyColumns].filter((i) => i >= 0 && i !== best.columns.amount)
  const shopPairing = best.pairing?.shop === best.columns.currency ? undefined : best.pairing
  return {
    columns: best.columns,
    leftOut,
    kept,
    unused,
    confirms,
    hasBalance: (row) => confirms(row) && isFollowed(row),
    shopPairing,
    conversion: isConverted ? conversion : undefined,
  }
}

/** @param {Reading} reading */
const isConfirmed = ({ fits, differ }) => fits && differ === 0

/**
 * Returns the combinations of choices as `ways`. An answered doubt gets only its answer. A doubt that would exceed
 * maxWork gets only its default, and its id is in `untried`.
 * @param {Doubt[]} doubts
 * @param {Scenario} settled
 * @param {number} rows
 */
function scenariosOf(doubts, settled, rows) {
  /** @type {Scenario[]} */
  let scenarios = [{}]
  const untried = new Set()
  for (const { id, choices } of doubts) {
    const work = scenarios.length * choices.length * Math.max(rows, minWorkPerScenario)
    let candidates = choices
    if (choices.includes(settled[id])) {
      candidates = [settled[id]]
    } else if (work > maxWork || untried.has(id)) {
      untried.add(id)
      candidates = choices.slice(0, 1)
    }

    scenarios = scenarios.flatMap((scenario) => {
      const possible = candidates.filter((choice) => candidates.length === 1 || !isRoleTaken(scenario, choice))
      return possible.map((choice) => ({ ...scenario, [id]: choice }))
    })
  }

  return { ways: scenarios, untried }
}

/**
 * Only one column can be the fee, and only one the amount.
 * @param {Scenario} scenario
 * @param {string} choice
 */
const isRoleTaken = (scenario, choice) =>
  (choice === 'fee' || choice === 'amount') && Object.values(scenario).includes(choice)

/**
 * @param {Reading} reading
 * @param {Reading} other
 */
function isBetter(reading, other) {
  if (reading.rank !== other.rank) return reading.rank > other.rank
  return reading.fits && reading.agree > other.agree
}

/**
 * Returns the best reading, and reports the doubts that the balances leave open.
 * @param {Table} table
 * @param {TableScorer} scorer
 * @param {Tally} tally
 */
async function bestReading(table, scorer, tally) {
  const doubts = scorer.doubts()
  const settled = tally.allAnswers.settled ?? {}
  const { ways: scenarios, untried } = scenariosOf(doubts, settled, scorer.rows.length)

  const readings = []
  for (const scenario of scenarios) {
    for (const reading of await scorer.readings(scenario)) readings.push(reading)
    await tally.run.yieldIfDue()
  }

  const best = readings.reduce((leader, reading) => (isBetter(reading, leader) ? reading : leader))

  // The question about a likely conversion replaces the question what its column is.
  const conversion = findConversion(table, scorer, best)
  if (conversion?.isLikely) scorer.silentDoubts.add(columnDoubtId(conversion.column))

  // A doubt stays open if an equally good reading chooses otherwise, and gives another result.
  const ties = readings.filter(
    ({ rank, outcome, isGuess }) => rank === best.rank && outcome !== best.outcome && (isGuess || !best.isGuess),
  )
  /** @param {string} id */
  const isOpen = (id) => untried.has(id) || ties.some(({ scenario }) => scenario[id] !== best.scenario[id])

  // The sums may need one of several rows that are called a balance to be a payment, and not say which.
  const labelledIds = [...scorer.labelledRows.values()]
  const ambiguousIds = labelledIds.some((id) => best.scenario[id] === 'payment' && isOpen(id))
    ? labelledIds.filter(isOpen)
    : []

  for (const doubt of doubts) {
    const { id } = doubt
    const dropsOnSuspicion = scorer.suspectedStatus.has(id) && best.scenario[id] === 'unbooked'
    const needsAnswer = isOpen(id) && !scorer.silentDoubts.has(id)
    if (settled[id] || dropsOnSuspicion || needsAnswer || ambiguousIds.includes(id)) tally.addDoubt(doubt)
  }

  if (best.endRowsDoubt) tally.addDoubt(best.endRowsDoubt)
  return { best, conversion }
}

/**
 * Asks about a conversion, and returns whether it applies. A question or an answer about its column takes precedence.
 * @param {Conversion} conversion
 * @param {Tally} tally
 */
function askConversion({ column, doubt }, tally) {
  if (tally.questions.doubts?.some(({ id }) => id === columnDoubtId(column))) return false

  return tally.addDoubt(doubt) === 'converted'
}

/**
 * Asks whether the amount is in the shop's currency, unless headings or balances say so.
 * @param {Reading} best
 * @param {Tally} tally
 */
function askCurrency(best, tally) {
  const { pairing, columns } = best
  if (!pairing) return

  const { shop, example, doubt } = pairing
  const isInShopCurrency = columns.currency === shop
  const isProved = pairing.varies && best.fits && (best.matchesTotals || best.shopCurrencies.has(cellOf(example, shop)))
  const isOnlyAmount = pairing.secondAmount === undefined && isInShopCurrency && best.isGuess
  const isOpen = pairing.isInShopCurrency === undefined && !isProved && !isOnlyAmount

  if (isOpen || tally.allAnswers.settled?.[doubt.id]) tally.addDoubt(doubt)
}

/**
 * Asks about the dated rows that the running balance does not reach. Those that the holder rejects are
 * added to `leftOut`.
 * @param {LeftOutRows} leftOut
 * @param {TableScorer} scorer
 * @param {Reading} best
 * @param {Tally} tally
 */
function askAboutUncheckedRows(leftOut, scorer, { matchesTotals, before, after, between, balance, columns }, tally) {
  if (matchesTotals || before.length + after.length === 0) return

  // A bank that prints one balance a day has included the other rows of the first day.
  const dailyBalanceRows = between > before.length ? scorer.rows.filter((row) => cellOf(row, balance)) : []
  const days = new Set(dailyBalanceRows.map((row) => cellOf(row, columns.date)))

  for (const end of [before.filter(({ day }) => !days.has(day)), after]) {
    const rows = end
      .filter(({ value, day }) => value !== 0 && day)
      .map(({ at }) => scorer.rows[at])
      .filter((row) => !leftOut.has(row))

    for (const group of questionGroups(rows)) {
      const doubt = {
        ...rowDoubt('row', group[0], columns, ['payment', 'balance']),
        count: group.length,
      }
      const answer = tally.addDoubt(doubt)
      if (answer !== 'balance') continue

      for (const row of group) leftOut.set(row, 'no_transaction')
    }
  }
}

/**
 * Applies the reading to `leftOut`, and returns the rows that the holder keeps although the reading has left them out.
 * @param {LeftOutRows} leftOut
 * @param {Table} table
 * @param {TableScorer} scorer
 * @param {Reading} best
 * @param {Tally} tally
 */
async function applyReading(leftOut, table, scorer, best, tally) {
  for (const [row, id] of scorer.labelledRows) {
    if (best.scenario[id] === 'payment') leftOut.delete(row)
  }

  const dropped = new Map(best.dropped)
  const indexes = [...scorer.rows.keys()].filter((at) => !dropped.has(at) && !leftOut.has(scorer.rows[at]))
  const counted = await scorer.payments(indexes, best)
  const payments = counted.map(({ at, value, balance }) => ({ row: scorer.rows[at], value, balance }))
  const { columns, matchesTotals } = best
  const ledger = {
    table,
    columns,
    mark: scorer.mark,
    payments,
    stated: scorer.stated,
    confirmed: isConfirmed(best),
    matchesTotals,
  }

  const kept = new Set(askAboutTotals(leftOut, ledger, tally))
  for (const row of kept) leftOut.delete(row)
  for (const [at, reason] of dropped) leftOut.set(scorer.rows[at], reason)

  for (const row of balanceSuspects(ledger)) {
    const answer = tally.addDoubt(rowDoubt('row', row, columns, ['payment', 'balance']))
    if (answer === 'balance') leftOut.set(row, 'no_transaction')
  }

  return kept
}
