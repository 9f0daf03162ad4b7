// Lists the doubts about a bank's table, and scores each scenario (one choice for every doubt) against the table's
// balances. bank-reading.js picks the winner. Amounts are integers here, in ten-thousandths.
//
// A doubt is a question to the holder about what the file leaves open. A reading is a scenario with its columns and its
// score. `leftOut` has the rows that their text excludes; those with the reason 'balance_label' may still prove to be
// payments.
import { isNonZero, readCurrency, splitAmount } from './amounts.js'
import { findSummaryRows, followBalance, linksBalances, matchesTurnovers, sumOf } from './balance.js'
import { filledCells, isHeadingOf, sampleSize } from './bank-columns.js'
import { Currencies, pairedColumns } from './bank-currency.js'
import { columnText, moneyColumns, rowDoubt, withAmount } from './bank-doubts.js'
import { accountColumn, amountOf, cellOf } from './bank-rows.js'
import { suspectedStatuses, unknownStatuses } from './bank-status.js'
import { statedAmounts, writtenValue } from './bank-totals.js'
import { undatedDoubts } from './bank-undated.js'
import { closingBalanceWords, columnNames, isTurnoverLabel, openingBalanceWords } from './bank-words.js'
import { outgoingTest } from './bank.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'
import { maxSuspects } from './statement.js'

/** @import { Amount } from './amounts.js' */
/** @import { BalanceCheck, Payment } from './balance.js' */
/** @import { Pairing } from './bank-currency.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt, LeftOutReason } from './index.js' */
/** @import { Tally } from './tally.js' */

/** @typedef {Record<string, string>} Scenario One choice for each doubt, by its id. */
/**
 * @typedef {'guessed' | 'chosen' | 'remembered'} Origin Where the amount column comes from: the guess, the holder's
 *   choice for this file, or that for an earlier one.
 */

/**
 * @typedef {object} Layout
 * @property {Columns} columns
 * @property {number} [balance] the column of the running balance
 * @property {Pairing} [pairing]
 * @property {boolean} isGuess false for the less likely of two currency columns
 *
 * @typedef {object} Score
 * @property {number} rank higher is better
 * @property {boolean} matchesTotals the payments lead from an opening to a closing balance, or match the stated totals
 * @property {boolean} fits they do so, or agree with most running balances
 * @property {boolean} unsigned the balances show that the amounts lack their direction
 * @property {string} outcome equal for readings with the same sum and number of payments
 * @property {[number, LeftOutReason][]} dropped the index of each row that is left out, and why
 * @property {Doubt} [endRowsDoubt] asks whether the rows at the table's ends are balances
 *
 * @typedef {BalanceCheck & Score & Layout & {scenario: Scenario}} Reading
 */

const maxOtherMoneyColumns = 8
const maxBalanceColumns = 2

/** @param {number} column */
export const columnDoubtId = (column) => `column:${column + 1}`

/** @param {Payment} payment */
const hasBalance = ({ balance }) => !Number.isNaN(balance)

/**
 * Scores the scenarios of one table. Call doubts() first: it fills the sets and maps that readings() uses.
 */
export class TableScorer {
  /** The doubts that are worth trying, but not worth a question. */
  silentDoubts = new Set()
  /**
   * The doubt's id for each row that calls itself a balance and may be a payment.
   * @type {Map<Row, string>}
   */
  labelledRows = new Map()
  /** The doubts about words that may be no status at all. */
  suspectedStatus = new Set()
  /**
   * The rows that each doubt about a status or a missing date concerns.
   * @type {Map<string, Row[]>}
   */
  #rowsByDoubt = new Map()
  /** @type {Map<string, number[]>} */
  #cache = new Map()
  #table
  #columns
  #leftOut
  #tally
  #origin
  #currencies
  /**
   * The column with the account's amount, if the guess has taken the shop's.
   * @type {number | undefined}
   */
  #billedColumn
  /** The dated rows that call themselves the sum of the debits or of the credits. */
  #turnoverRows
  /** @type {Map<string, Pairing | undefined>} */
  #pairings = new Map()

  /**
   * @param {Table} table
   * @param {{columns: Columns, origin: Origin, mark: '.' | ','}} guess
   * @param {Map<Row, string>} leftOut
   * @param {Tally} tally
   */
  constructor(table, { columns, origin, mark }, leftOut, tally) {
    this.#origin = origin
    this.mark = mark
    this.#table = table
    this.#columns = columns
    this.#leftOut = leftOut
    this.#tally = tally

    const { header } = table
    this.rows = table.rows.filter((row) => (leftOut.get(row) ?? 'balance_label') === 'balance_label')

    // A balance often lacks the currency that each payment has.
    const currencyRows = this.rows.filter((row) => !leftOut.has(row) || row.cells.some(readCurrency))
    this.#currencies = new Currencies(header, currencyRows, tally.allAnswers)

    const money = moneyColumns(header, this.rows, columns)
    const balanceColumns = money.filter((i) => columnNames.balance.test(plainName(header[i])))
    this.otherMoneyColumns = money.filter((i) => !balanceColumns.includes(i)).slice(0, maxOtherMoneyColumns)

    const isGuess = origin === 'guessed' && !tally.currentAnswers.columns
    const accountAmount =
      columns.amount === undefined ? undefined : this.#currencies.accountAmount(this.#pairing(columns))

    /** If the amount stays in the shop's currency, the holder or the balances have decided so. */
    this.isAmountDecided = origin !== 'guessed' || accountAmount !== undefined
    this.#billedColumn = isGuess ? accountAmount : undefined
    if (this.#billedColumn !== undefined && !this.otherMoneyColumns.includes(this.#billedColumn)) {
      this.otherMoneyColumns.push(this.#billedColumn)
    }

    // A column with one value in all rows has the balance of the day of the export.
    this.balances = balanceColumns
      .filter((i) => new Set(filledCells(this.rows, i)).size > 1)
      .slice(0, maxBalanceColumns)

    /** The amounts in titles and footers. */
    this.stated = statedAmounts(table, leftOut, mark)
    this.#turnoverRows = [...leftOut.keys()].filter(
      (row) => row.cells.some(isTurnoverLabel) && isDate(cellOf(row, columns.date)),
    )

    const hasOpening = this.stated.some(({ label }) => openingBalanceWords.test(label))

    /** The row with the closing balance, if there is an opening one too. */
    this.closing = /** @type {Row} */ (
      hasOpening ? this.stated.find(({ label }) => closingBalanceWords.test(label))?.row : undefined
    )
  }

  /**
   * @param {Amount} [amount]
   * @returns {number} NaN if there is none
   */
  #value(amount) {
    return writtenValue(amount, this.mark)
  }

  /**
   * @param {string} key
   * @param {() => Promise<number[]>} read
   */
  async #cached(key, read) {
    const numbers = this.#cache.get(key) ?? (await read())
    this.#cache.set(key, numbers)
    return numbers
  }

  /**
   * @template T
   * @param {(row: Row) => T} read
   */
  async #map(read) {
    /** @type {T[]} */
    const all = []
    await this.#tally.run.each(this.rows, (row) => all.push(read(row)))
    return all
  }

  /**
   * Returns a column's value in each row, or NaN where it has none.
   * @param {number} [column]
   */
  #column(column) {
    return this.#cached(`column ${column}`, () => this.#map((row) => this.#value(splitAmount(cellOf(row, column)))))
  }

  /**
   * The amounts with the sign of the records, and 0 for those that cannot be read.
   * @param {Columns} columns
   */
  #amounts(columns) {
    return this.#cached(`amount ${columns.amount}`, async () => {
      const { sign = this.#table.bank?.sign, settled = {} } = this.#tally.allAnswers
      const amounts = await this.#map((row) => amountOf(row, columns, settled).amount)
      const marksCredits = amounts.some((amount) => amount?.direction === 'credit')
      const isOutgoing = outgoingTest(amounts, sign ?? (marksCredits ? 'spent' : 'received'))

      return amounts.map((amount) => {
        const size = Math.abs(this.#value(amount))
        if (!amount || !size) return 0
        return isOutgoing(amount) ? -size : size
      })
    })
  }

  /**
   * Lists all doubts. The first choice of each is its default.
   * @returns {Doubt[]}
   */
  doubts() {
    const rowsWithOwnBalance = this.#rowsWithOwnBalance()
    return [
      ...this.otherMoneyColumns.map((column) => this.#columnDoubt(column)),
      ...this.#balanceRowDoubts(),
      ...this.#undatedDoubts(rowsWithOwnBalance),
      ...this.#statusDoubts(rowsWithOwnBalance),
    ]
  }

  /**
   * Asks what a further money column is.
   * @param {number} column
   * @returns {Doubt}
   */
  #columnDoubt(column) {
    const { header, bank } = this.#table
    const id = columnDoubtId(column)
    const isKnownLayout = bank !== undefined && this.#origin === 'guessed'
    if (isKnownLayout || this.#origin === 'chosen' || column === this.#billedColumn || this.#isInformational(column)) {
      this.silentDoubts.add(id)
    }

    const example = this.rows.find((row) => isNonZero(cellOf(row, column)))
    return {
      id,
      kind: 'column',
      row: example?.line ?? 0,
      text: columnText(header, column),
      choices: this.#columnChoices(column),
    }
  }

  /**
   * Lists what a further money column may be, the default first.
   * @param {number} column
   */
  #columnChoices(column) {
    if (column === this.#billedColumn) return ['amount', 'ignore', 'fee']

    const { header, bank } = this.#table
    const choices = ['ignore']
    if (bank?.columns?.fee === plainName(header[column])) {
      choices.unshift('fee')
    } else if (this.#columns.fee === undefined) {
      choices.push('fee')
    }

    if (this.#origin !== 'chosen') choices.push('amount')
    return choices
  }

  /** Asks of each row that is labelled as a balance whether it is a payment. */
  #balanceRowDoubts() {
    const labelled = this.rows.filter((row) => this.#leftOut.has(row))
    if (labelled.length > maxSuspects) return []

    const firstPayment = this.rows.findIndex((row) => !this.#leftOut.has(row))
    const lastPayment = this.rows.findLastIndex((row) => !this.#leftOut.has(row))
    const doubts = []
    for (const row of labelled) {
      const doubt = rowDoubt('row', row, this.#columns, ['balance', 'payment'])
      const at = this.rows.indexOf(row)
      this.labelledRows.set(row, doubt.id)
      if (at < firstPayment || at > lastPayment) this.silentDoubts.add(doubt.id)
      doubts.push(doubt)
    }
    return doubts
  }

  /** @param {Set<Row>} rowsWithOwnBalance */
  #undatedDoubts(rowsWithOwnBalance) {
    const payments = this.rows.filter((row) => !this.#leftOut.has(row))
    const doubts = []
    for (const { doubt, rows, isPlain } of undatedDoubts(this.#table, payments, this.#columns, rowsWithOwnBalance)) {
      this.#rowsByDoubt.set(doubt.id, rows)
      if (isPlain) this.silentDoubts.add(doubt.id)
      doubts.push(doubt)
    }
    return doubts
  }

  /**
   * Whether a column's money plainly does not change the account.
   * @param {number} column
   */
  #isInformational(column) {
    const name = plainName(this.#table.header[column])
    if (columnNames.aside.test(name) || columnNames.foreign.test(name) || isHeadingOf('currency', name)) return true

    // Beside debits and credits, it may repeat them.
    const rows = this.#columns.amount === undefined ? this.rows.slice(0, sampleSize) : []
    const repeats = rows.filter(
      (row) => splitAmount(cellOf(row, column))?.digits === amountOf(row, this.#columns, {}).amount?.digits,
    )
    return repeats.length * 2 > rows.length
  }

  /**
   * Asks of each unknown or suspected status word whether its rows are booked.
   * @param {Set<Row>} rowsWithOwnBalance
   */
  #statusDoubts(rowsWithOwnBalance) {
    const suspectedStatus = suspectedStatuses(this.#table, this.rows, this.#columns).filter(
      ({ doubt, rows }) => doubt.choices[0] === 'unbooked' || !rows.some((row) => rowsWithOwnBalance.has(row)),
    )
    for (const { doubt } of suspectedStatus) this.suspectedStatus.add(doubt.id)

    const doubts = []
    for (const { doubt, rows } of [...unknownStatuses(this.#table, this.rows, this.#columns), ...suspectedStatus]) {
      if (!this.#rowsByDoubt.has(doubt.id)) doubts.push(doubt)
      this.#rowsByDoubt.set(doubt.id, rows.concat(this.#rowsByDoubt.get(doubt.id) ?? []))
    }
    return doubts
  }

  /** A row whose running balance differs from that of both neighbours is booked. */
  #rowsWithOwnBalance() {
    const balances = this.rows.map((row) => cellOf(row, this.balances[0]))
    /** @param {number} at */
    const isOwn = (at) => balances[at] !== balances[at - 1] && balances[at] !== balances[at + 1]

    return new Set(this.rows.filter((_, at) => isNonZero(balances[at]) && isOwn(at)))
  }

  /**
   * The rows that count under these choices, and those that they leave out as not booked.
   * @param {Scenario} scenario
   */
  #counted(scenario) {
    /** @type {Map<Row, LeftOutReason>} */
    const unbooked = new Map()
    for (const [id, rows] of this.#rowsByDoubt) {
      if (scenario[id] !== 'unbooked') continue
      const reason = id.startsWith('undated') ? 'pending' : 'cancelled'
      for (const row of rows) unbooked.set(row, reason)
    }

    /** @type {[number, LeftOutReason][]} */
    const dropped = []
    const counted = []
    for (const [at, row] of this.rows.entries()) {
      const reason = unbooked.get(row)
      if (reason) {
        dropped.push([at, reason])
      } else if (!this.#leftOut.has(row) || scenario[this.labelledRows.get(row) ?? ''] === 'payment') {
        counted.push(at)
      }
    }
    return { counted, dropped }
  }

  /**
   * Returns which currency column goes with the amount. A known bank's own columns need no such check.
   * @param {Columns} columns
   * @param {number} [balance]
   */
  #pairing(columns, balance) {
    const isSwapped = columns.amount !== this.#columns.amount
    if (this.#table.bank && this.#origin === 'guessed' && !isSwapped) return undefined

    const key = [columns.amount, columns.fee, balance].join()
    if (!this.#pairings.has(key)) {
      // Debits and credits are always the account's, and so is the column of the choice "amount".
      const isAccount = isSwapped || columns.amount === undefined
      this.#pairings.set(
        key,
        this.#currencies.pair(columns, { balance, isAccount, isChosen: this.#origin !== 'guessed' }),
      )
    }
    return this.#pairings.get(key)
  }

  /**
   * Turns the rows with these indexes into payments, each including its fee.
   * @param {number[]} rowIndexes of rows
   * @param {{columns: Columns, balance?: number, pairing?: Pairing}} reading
   * @returns {Promise<Payment[]>}
   */
  async payments(rowIndexes, { columns, balance, pairing }) {
    const amounts = await this.#amounts(columns)
    const fees = columns.fee === undefined ? [] : await this.#column(columns.fee)

    // Fees reduce the balance, whether the bank writes them with a minus or without.
    const feeSign = fees.filter((value) => value < 0).length > fees.filter((value) => value > 0).length ? 1 : -1
    const balances = balance === undefined ? [] : await this.#column(balance)
    const account = accountColumn(this.#table.header)

    return rowIndexes.map((at) => {
      const row = this.rows[at]
      return {
        at,
        value: amounts[at] + feeSign * (fees[at] || 0),
        balance: balances[at] ?? NaN,
        day: cellOf(row, columns.date),
        currency: cellOf(row, columns.currency),
        shopCurrency: cellOf(row, pairing?.shop),
        account: cellOf(row, account),
      }
    })
  }

  /**
   * Returns the assignments of columns that a scenario allows.
   * @param {Scenario} scenario
   * @returns {Layout[]}
   */
  #layouts(scenario) {
    const amount = this.otherMoneyColumns.find((i) => scenario[columnDoubtId(i)] === 'amount')
    const fee = this.otherMoneyColumns.find((i) => scenario[columnDoubtId(i)] === 'fee') ?? this.#columns.fee
    const base = amount === undefined ? this.#columns : withAmount(this.#table, this.rows, this.#columns, amount)
    const withFee = { ...base, fee }

    // If no heading names the balance, it may be missing, or be any unused money column.
    const unused = this.otherMoneyColumns.filter((i) => i !== amount && i !== fee)
    const candidates = this.balances.length > 0 ? this.balances : [undefined, ...unused]
    return candidates.flatMap((balance) => {
      const pairing = this.#pairing(withFee, balance)
      return pairedColumns(withFee, pairing).map((columns, i) => ({ columns, balance, pairing, isGuess: i === 0 }))
    })
  }

  /**
   * Returns the scored readings that a scenario allows.
   * @param {Scenario} scenario
   * @returns {Promise<Reading[]>}
   */
  async readings(scenario) {
    const { counted, dropped } = this.#counted(scenario)
    const stated = this.stated
      .filter(({ row }) => scenario[this.labelledRows.get(row) ?? ''] !== 'payment')
      .map(({ value }) => value)
    const overruledLabels = Object.values(scenario).filter((choice) => choice === 'payment').length

    const readings = []
    for (const layout of this.#layouts(scenario)) {
      const payments = await this.payments(counted, layout)
      const turnovers = this.#turnoverRows.map((row) => this.#value(amountOf(row, layout.columns, {}).amount))

      // Rows without a balance may be pending, so also try without them.
      const subsets = [payments]
      const withBalance = payments.filter(hasBalance)
      if (withBalance.length > 1 && withBalance.length < payments.length) subsets.push(withBalance)
      for (const subset of subsets) {
        const score = this.#score(subset, stated, turnovers)

        // Chance can explain one step in a column that is not called a balance.
        const isBalanceGuessed = layout.balance !== undefined && this.balances.length === 0
        const isConvincing = score.fits && score.agree > 1
        if (isBalanceGuessed && !isConvincing) continue

        // To break ties, prefer to keep rows without a balance, and to leave out rows that are labelled as one.
        const pending = subset === payments ? [] : payments.filter((payment) => !hasBalance(payment))
        const penalty = (pending.length > 0 ? 0.5 : 0) + 2 * overruledLabels
        readings.push({
          ...score,
          ...layout,
          scenario,
          agree: score.agree - penalty,
          dropped: [...dropped, ...score.dropped, ...withReason(pending, 'pending')],
        })
      }
    }

    return readings
  }

  /**
   * The rows that only sum up the others, and the doubt that is left about them.
   * @param {Payment[]} payments
   * @returns {{sums: Payment[], endRowsDoubt?: Doubt}}
   */
  #summaryRows(payments) {
    const summary = findSummaryRows(payments)
    if (!summary) return { sums: [] }

    const { first, last, sure } = summary
    const sums = first ? [first, ...last] : last
    const isLabelled = sums.some(({ at }) => this.rows[at].cells.some((cell) => /saldo|solde|balance/i.test(cell)))
    const firstMayBePayment = first !== undefined && last.length === 1 && !hasBalance(first)
    if (isLabelled || (sure && !firstMayBePayment)) return { sums }

    const endRowsDoubt = rowDoubt('row', this.rows[sums[0].at], this.#columns, ['payment', 'balance'])
    if (this.#tally.allAnswers.settled?.[endRowsDoubt.id] === 'balance') return { sums, endRowsDoubt }
    return { sums: sure ? last : [], endRowsDoubt }
  }

  /**
   * How well the payments agree with the balances; a higher rank is better.
   * @param {Payment[]} payments
   * @param {number[]} stated
   * @param {number[]} turnovers
   * @returns {BalanceCheck & Score}
   */
  #score(payments, stated, turnovers) {
    const oneCurrency = payments.every(({ currency }) => currency === payments[0].currency)
    const { sums, endRowsDoubt } =
      oneCurrency && !linksBalances(stated, sumOf(payments)) ? this.#summaryRows(payments) : { sums: [] }
    let booked = payments.filter((payment) => !sums.includes(payment))
    const balanceCheck = followBalance(booked)
    const mostAgree = balanceCheck.agree > 0 && balanceCheck.agree >= balanceCheck.differ

    // Where all older rows have a balance, the newest ones without it are pending.
    const isPending = mostAgree && balanceCheck.between === 0 && !linksBalances(stated, sumOf(booked))
    const pending = new Set(isPending ? balanceCheck.after : [])
    booked = booked.filter((payment) => !pending.has(payment))

    const sum = sumOf(booked)
    const matchesBalances = linksBalances(stated, sum) && (sum !== 0 || this.closing !== undefined)
    const matchesSummary = sums.length > 0 || matchesTurnovers(turnovers, booked) || matchesBalances
    const matchesTotals = booked.length > 0 && oneCurrency && matchesSummary

    const missesClosing = !matchesTotals && oneCurrency && this.closing !== undefined
    const differ = balanceCheck.differ + (missesClosing ? 1 : 0)
    const fits = matchesTotals || mostAgree

    // Half a point only decides between readings with equally many differing balances.
    const bonus = matchesTotals ? 0.5 : 0
    const onlySignsDiffer = differ > 0 && balanceCheck.reversed === differ
    const nonZeroCount = booked.filter(({ value }) => value).length

    return {
      ...balanceCheck,
      differ,
      fits,
      matchesTotals,
      endRowsDoubt,
      outcome: `${sum} ${nonZeroCount} ${oneCurrency}`,
      unsigned: onlySignsDiffer && new Set(booked.map(({ value }) => value < 0)).size === 1,
      rank: fits ? bonus - differ : -Infinity,
      dropped: [...withReason(sums, 'no_transaction'), ...withReason([...pending], 'pending')],
    }
  }
}

/**
 * @param {Payment[]} payments
 * @param {LeftOutReason} reason
 * @returns {[number, LeftOutReason][]}
 */
const withReason = (payments, reason) => payments.map(({ at }) => [at, reason])
