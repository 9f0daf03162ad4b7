// Lists the doubts about a bank's table, and scores each scenario (one choice for every doubt) against the table's balances.
// bank-reading.js picks the winner. Amounts are integers here, in ten-thousandths.
import { isNonZero, readCurrency, splitAmount } from './amounts.js'
import { bridges, followBalance, matchesTurnovers, summingRows, sumOf } from './balance.js'
import { filledCells, namesRole, sampleSize } from './bank-columns.js'
import { Currencies, pairedColumns } from './bank-currency.js'
import { columnText, moneyColumns, rowDoubt, withAmount } from './bank-doubts.js'
import { accountColumn, amountOf, cellOf } from './bank-rows.js'
import { suspectedStatuses, unknownStatuses } from './bank-status.js'
import { statedAmounts, writtenValue } from './bank-totals.js'
import { undatedDoubts } from './bank-undated.js'
import { closing, columnNames, namesTurnover, opening } from './bank-words.js'
import { leavingTest } from './bank.js'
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

/** @typedef {Record<string, string>} Choices One choice for each doubt, by its id. */
/** @typedef {'guessed' | 'chosen' | 'remembered'} Origin Where the amount column comes from: the guess, the holder's choice for this file, or that for an earlier one. */

/**
 * @typedef {object} Layout
 * @property {Columns} columns
 * @property {number} [balance] the column of the running balance
 * @property {Pairing} [pairing]
 * @property {boolean} isGuess false for the less likely of two currency columns
 *
 * @typedef {object} Score
 * @property {number} rank higher is better
 * @property {boolean} bridged the payments lead from an opening to a closing balance, or match the stated totals
 * @property {boolean} fits they do so, or agree with most running balances
 * @property {boolean} unsigned the balances show that the amounts lack their direction
 * @property {string} outcome equal for readings with the same sum and number of payments
 * @property {[number, LeftOutReason][]} dropped the index of each row that is left out, and why
 * @property {Doubt} [ends] asks whether the rows at the table's ends are balances
 *
 * @typedef {BalanceCheck & Score & Layout & {way: Choices}} Reading
 */

const maxOtherMoneyColumns = 8
const maxBalanceColumns = 2

/** @param {number} column */
const columnDoubtId = (column) => `column:${column + 1}`

/** @param {Payment} payment */
const hasBalance = ({ balance }) => !Number.isNaN(balance)

/** The rows of a table that may be payments, as numbers. */
export class Sheet {
  /** The doubts that are worth trying, but not worth a question. */
  quiet = new Set()
  /** The doubt's id for each row that calls itself a balance and may be a payment. @type {Map<Row, string>} */
  named = new Map()
  /** The doubts about words that may be no status at all. */
  suspected = new Set()
  /** The rows that each doubt about a status or a missing date concerns. @type {Map<string, Row[]>} */
  #marked = new Map()
  /** @type {Map<string, number[]>} */
  #numbers = new Map()
  #table
  #columns
  #left
  #tally
  #origin
  #currencies
  /** The column with the account's amount, if the guess has taken the shop's. @type {number | undefined} */
  #billed
  /** The dated rows that call themselves the sum of the debits or of the credits. */
  #turnovers
  /** @type {Map<string, Pairing | undefined>} */
  #pairings = new Map()

  /** @param {Table} table @param {{columns: Columns, origin: Origin, mark: '.' | ','}} guess
   * @param {Map<Row, string>} left @param {Tally} tally */
  constructor(table, { columns, origin, mark }, left, tally) {
    this.#origin = origin
    this.mark = mark
    this.#table = table
    this.#columns = columns
    this.#left = left
    this.#tally = tally
    const { header } = table
    this.rows = table.rows.filter((row) => (left.get(row) ?? 'named') === 'named')

    // A balance often lacks the currency that each payment has.
const currencyRows = this.rows.filter((row) => !left.has(row) || row.cells.some(readCurrency))
this.#currencies = new Currencies(header, currencyRows, tally.given)

    const money = moneyColumns(header, this.rows, columns)
    const named = money.filter((i) => columnNames.balance.test(plainName(header[i])))
    this.others = money.filter((i) => !named.includes(i)).slice(0, maxOtherMoneyColumns)

    const isGuess = origin === 'guessed' && !tally.answered.columns && columns.amount !== undefined
    this.#billed = isGuess ? this.#currencies.accountAmount(this.#pairing(columns)) : undefined
    if (this.#billed !== undefined && !this.others.includes(this.#billed)) this.others.push(this.#billed)

    // A column with one value in all rows has the balance of the day of the export.
    this.balances = named.filter((i) => new Set(filledCells(this.rows, i)).size > 1).slice(0, maxBalanceColumns)
    /** The amounts in titles and footers. */
    this.stated = statedAmounts(table, left, mark)
    this.#turnovers = [...left.keys()].filter((row) => row.cells.some(namesTurnover) && isDate(cellOf(row, columns.date)))
    const opens = this.stated.some(({ label }) => opening.test(label))
    /** The row with the closing balance, if there is an opening one too. */
    this.closing = /** @type {Row} */ (opens ? this.stated.find(({ label }) => closing.test(label))?.row : undefined)
  }

  /** @param {Amount} [amount] @returns {number} NaN if there is none */
  #value(amount) {
    return writtenValue(amount, this.mark)
  }

  /** @param {string} key @param {() => Promise<number[]>} read */
  async #cached(key, read) {
    const numbers = this.#numbers.get(key) ?? await read()
    this.#numbers.set(key, numbers)
    return numbers
  }

  /** @template T @param {(row: Row) => T} read */
  async #map(read) {
    /** @type {T[]} */
    const all = []
    await this.#tally.run.each(this.rows, (row) => all.push(read(row)))
    return all
  }

  /** @param {number} [column] */
  #column(column) {
    return this.#cached(`column ${column}`, () => this.#map((row) => this.#value(splitAmount(cellOf(row, column)))))
  }

  /** The amounts with the sign of the records, and 0 for those that cannot be read. @param {Columns} columns */
  #amounts(columns) {
    return this.#cached(`amount ${columns.amount}`, async () => {
      const { sign = this.#table.bank?.sign, settled = {} } = this.#tally.given
      const amounts = await this.#map((row) => amountOf(row, columns, settled).amount)
      const marksCredits = amounts.some((amount) => amount?.direction === 'credit')
      const leaves = leavingTest(amounts, sign ?? (marksCredits ? 'spent' : 'received'))
      return amounts.map((amount) => {
        const size = Math.abs(this.#value(amount))
        if (!amount || !size) return 0
        return leaves(amount) ? -size : size
      })
    })
  }

  /** Lists all doubts. The first choice of each is its default. @returns {Doubt[]} */
  doubts() {
    const moving = this.#rowsWithOwnBalance()
    return [...this.others.map((column) => this.#columnDoubt(column)), ...this.#balanceRowDoubts(), ...this.#undatedDoubts(moving), ...this.#statusDoubts(moving)]
  }

  /** Asks what a further money column is. @param {number} column @returns {Doubt} */
  #columnDoubt(column) {
    const { header, bank } = this.#table
    const id = columnDoubtId(column)
    const isKnownLayout = bank !== undefined && this.#origin === 'guessed'
    if (isKnownLayout || this.#origin === 'chosen' || column === this.#billed || this.#isAside(column)) { this.quiet.add(id) }
    const example = this.rows.find((row) => isNonZero(cellOf(row, column)))
    return { id, kind: 'column', row: example?.line ?? 0, text: columnText(header, column), choices: this.#columnChoices(column) }
  }

  /** @param {number} column */
  #columnChoices(column) {
    if (column === this.#billed) return ['amount', 'ignore', 'fee']
    const { header, bank } = this.#table
    const choices = ['ignore']
    if (bank?.columns?.fee === plainName(header[column])) { choices.unshift('fee') }
    else if (this.#columns.fee === undefined) { choices.push('fee') }
    if (this.#origin !== 'chosen') choices.push('amount')
    return choices
  }

  /** Asks of each row that is labelled as a balance whether it is a payment. */
  #balanceRowDoubts() {
    const labelled = this.rows.filter((row) => this.#left.has(row))
    if (labelled.length > maxSuspects) return []
    const firstPayment = this.rows.findIndex((row) => !this.#left.has(row))
    const lastPayment = this.rows.findLastIndex((row) => !this.#left.has(row))
    const doubts = []
    for (const row of labelled) {
      const doubt = rowDoubt('row', row, this.#columns, ['balance', 'payment'])
      const at = this.rows.indexOf(row)
      this.named.set(row, doubt.id)
      if (at < firstPayment || at > lastPayment) this.quiet.add(doubt.id)
      doubts.push(doubt)
    }
    return doubts
  }

  /** @param {Set<Row>} moving */
  #undatedDoubts(moving) {
    const payments = this.rows.filter((row) => !this.#left.has(row))
    const doubts = []
    for (const { doubt, rows, isPlain } of undatedDoubts(this.#table, payments, this.#columns, moving)) {
      this.#marked.set(doubt.id, rows)
      if (isPlain) this.quiet.add(doubt.id)
      doubts.push(doubt)
    }
    return doubts
  }

  /** Whether a column's money plainly does not change the account. @param {number} column */
  #isAside(column) {
    const name = plainName(this.#table.header[column])
    if (columnNames.aside.test(name) || columnNames.foreign.test(name) || namesRole('currency', name)) return true

    // Beside debits and credits, it may repeat them.
    const rows = this.#columns.amount === undefined ? this.rows.slice(0, sampleSize) : []
    const repeats = rows.filter((row) => splitAmount(cellOf(row, column))?.digits === amountOf(row, this.#columns, {}).amount?.digits)
    return repeats.length * 2 > rows.length
  }

  /** @param {Set<Row>} moving */
  #statusDoubts(moving) {
    const suspected = suspectedStatuses(this.#table, this.rows, this.#columns)
      .filter(({ doubt, rows }) => doubt.choices[0] === 'unbooked' || !rows.some((row) => moving.has(row)))
    for (const { doubt } of suspected) this.suspected.add(doubt.id)

    const doubts = []
    for (const { doubt, rows } of [...unknownStatuses(this.#table, this.rows, this.#columns), ...suspected]) {
      if (!this.#marked.has(doubt.id)) doubts.push(doubt)
      this.#marked.set(doubt.id, rows.concat(this.#marked.get(doubt.id) ?? []))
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

  /** The rows that count under these choices, and those that they leave out as not booked. @param {Choices} way */
  #counted(way) {
    /** @type {Map<Row, LeftOutReason>} */
    const unbooked = new Map()
    for (const [id, rows] of this.#marked) {
      if (way[id] !== 'unbooked') continue
      const reason = id.startsWith('undated') ? 'pending' : 'cancelled'
      for (const row of rows) unbooked.set(row, reason)
    }

    /** @type {[number, LeftOutReason][]} */
    const dropped = []
    const counted = []
    for (const [at, row] of this.rows.entries()) {
      const reason = unbooked.get(row)
      if (reason) { dropped.push([at, reason]) }
      else if (!this.#left.has(row) || way[this.named.get(row) ?? ''] === 'payment') { counted.push(at) }
    }
    return { counted, dropped }
  }

  /** @param {Columns} columns @param {number} [balance] */
  #pairing(columns, balance) {
    const isSwapped = columns.amount !== this.#columns.amount
    if (this.#table.bank && this.#origin === 'guessed' && !isSwapped) return undefined

    const key = [columns.amount, columns.fee, balance].join()
    if (!this.#pairings.has(key)) {
      // Debits and credits are always the account's, and so is the column of the choice "amount".
      const isAccount = isSwapped || columns.amount === undefined
      this.#pairings.set(key, this.#currencies.pair(columns, { balance, isAccount, isChosen: this.#origin !== 'guessed' }))
    }
    return this.#pairings.get(key)
  }

  /** @param {number[]} places of rows @param {{columns: Columns, balance?: number, pairing?: Pairing}} reading
   * @returns {Promise<Payment[]>} */
  async payments(places, { columns, balance, pairing }) {
    const amounts = await this.#amounts(columns)
    const fees = columns.fee === undefined ? [] : await this.#column(columns.fee)
    const feeSign = fees.filter((value) => value < 0).length > fees.filter((value) => value > 0).length ? 1 : -1
    const balances = balance === undefined ? [] : await this.#column(balance)
    const account = accountColumn(this.#table.header)

    return places.map((at) => {
      const row = this.rows[at]
      return {
        at, value: amounts[at] + feeSign * (fees[at] || 0), balance: balances[at] ?? NaN, day: cellOf(row, columns.date),
        currency: cellOf(row, columns.currency), shopCurrency: cellOf(row, pairing?.shop), account: cellOf(row, account),
      }
    })
  }

  /** Returns the assignments of columns that a scenario allows. @param {Choices} way @returns {Layout[]} */
  #layouts(way) {
    const amount = this.others.find((i) => way[columnDoubtId(i)] === 'amount')
    const fee = this.others.find((i) => way[columnDoubtId(i)] === 'fee') ?? this.#columns.fee
    const base = amount === undefined ? this.#columns : withAmount(this.#table, this.rows, this.#columns, amount)
    const withFee = { ...base, fee }
    // If no heading names the balance, it may be missing, or be any unused money column.
    const unused = this.others.filter((i) => i !== amount && i !== fee)
    const candidates = this.balances.length > 0 ? this.balances : [undefined, ...unused]
    return candidates.flatMap((balance) => {
      const pairing = this.#pairing(withFee, balance)
      return pairedColumns(withFee, pairing).map((columns, i) => ({ columns, balance, pairing, isGuess: i === 0 }))
    })
  }

  /** Returns the scored readings that a scenario allows. @param {Choices} way @returns {Promise<Reading[]>} */
  async readings(way) {
    const { counted, dropped } = this.#counted(way)
    const stated = this.stated.filter(({ row }) => way[this.named.get(row) ?? ''] !== 'payment').map(({ value }) => value)
    const overruledLabels = Object.values(way).filter((choice) => choice === 'payment').length

    const readings = []
    for (const layout of this.#layouts(way)) {
      const payments = await this.payments(counted, layout)
      const turnovers = this.#turnovers.map((row) => this.#value(amountOf(row, layout.columns, {}).amount))
      // Rows without a balance may be pending, so also try without them.
      const subsets = [payments]
      const withBalance = payments.filter(hasBalance)
      if (withBalance.length > 1 && withBalance.length < payments.length) subsets.push(withBalance)
      for (const subset of subsets) {
        const score = this.#judge(subset, stated, turnovers)
        // Chance can explain one step in a column that is not called a balance.
        const isBalanceGuessed = layout.balance !== undefined && this.balances.length === 0
        const isConvincing = score.fits && score.agree > 1
        if (isBalanceGuessed && !isConvincing) continue
        // To break ties, prefer to keep rows without a balance, and to leave out rows that are labelled as one.
        const pending = subset === payments ? [] : payments.filter((payment) => !hasBalance(payment))
        const penalty = (pending.length > 0 ? 0.5 : 0) + 2 * overruledLabels
        readings.push({ ...score, ...layout, way, agree: score.agree - penalty,
          dropped: [...dropped, ...score.dropped, ...dropping(pending, 'pending')] })
      }
    }
    return readings
  }

  /** The rows that only sum up the others, and the doubt that is left about them. @param {Payment[]} payments
   * @returns {{sums: Payment[], ends?: Doubt}} */
  #summing(payments) {
    const summary = summingRows(payments)
    if (!summary) return { sums: [] }
    const { first, last, sure } = summary
    const sums = first ? [first, ...last] : last
    const isLabelled = sums.some(({ at }) => this.rows[at].cells.some((cell) => /saldo|solde|balance/i.test(cell)))
    const firstMayBePayment = first !== undefined && last.length === 1 && !hasBalance(first)
    if (isLabelled || (sure && !firstMayBePayment)) return { sums }
    const ends = rowDoubt('row', this.rows[sums[0].at], this.#columns, ['payment', 'balance'])
    if (this.#tally.given.settled?.[ends.id] === 'balance') return { sums, ends }
    return { sums: sure ? last : [], ends }
  }

  /** How well the payments agree with the balances; a higher rank is better.
   * @param {Payment[]} payments @param {number[]} stated @param {number[]} turnovers @returns {BalanceCheck & Score} */
  #judge(payments, stated, turnovers) {
    const oneCurrency = payments.every(({ currency }) => currency === payments[0].currency)
    const { sums, ends } = oneCurrency && !bridges(stated, sumOf(payments)) ? this.#summing(payments) : { sums: [] }
    let kept = payments.filter((payment) => !sums.includes(payment))
    const running = followBalance(kept)
    const mostAgree = running.agree > 0 && running.agree >= running.differ
    // Where all older rows have a balance, the newest ones without it are pending.
    const isPending = mostAgree && running.between === 0 && !bridges(stated, sumOf(kept))
    const pending = new Set(isPending ? running.after : [])
    kept = kept.filter((payment) => !pending.has(payment))
    const sum = sumOf(kept)
    const matchesBalances = bridges(stated, sum) && (sum !== 0 || this.closing !== undefined)
    const matchesSummary = sums.length > 0 || matchesTurnovers(turnovers, kept) || matchesBalances
    const bridged = kept.length > 0 && oneCurrency && matchesSummary

    const missesClosing = !bridged && oneCurrency && this.closing !== undefined
    const differ = running.differ + (missesClosing ? 1 : 0)
    const fits = bridged || mostAgree
    const bonus = bridged ? 0.5 : 0
    const onlySignsDiffer = differ > 0 && running.turned === differ
    const nonZeroCount = kept.filter(({ value }) => value).length
    return { ...running, differ, fits, bridged, ends, outcome: `${sum} ${nonZeroCount} ${oneCurrency}`,
      unsigned: onlySignsDiffer && new Set(kept.map(({ value }) => value < 0)).size === 1,
      rank: fits ? bonus - differ : -Infinity,
      dropped: [...dropping(sums, 'no_transaction'), ...dropping([...pending], 'pending')] }
  }
}

/** @param {Payment[]} payments @param {LeftOutReason} reason @returns {[number, LeftOutReason][]} */
const dropping = (payments, reason) => payments.map(({ at }) => [at, reason])
