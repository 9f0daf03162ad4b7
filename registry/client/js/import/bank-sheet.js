// The rows of a bank's table as numbers: the doubts about them, and how well each way to read them agrees with the balances.
import { readCurrency, splitAmount } from './amounts.js'
import { bridges, followBalance, matchesTurnovers, summingRows, sumOf } from './balance.js'
import { filledCells, namesRole } from './bank-columns.js'
import { Currencies, pairedColumns } from './bank-currency.js'
import { columnText, moneyColumns, rowDoubt, withAmount } from './bank-doubts.js'
import { accountColumn, amountOf, cellOf } from './bank-rows.js'
import { suspectedStatuses, unknownStatuses } from './bank-status.js'
import { writtenValue } from './bank-totals.js'
import { undatedDoubts } from './bank-undated.js'
import { closing, columnNames, namesTurnover, opening } from './bank-words.js'
import { leavingTest } from './bank.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'
import { maxSuspects } from './statement.js'

/** @import { Amount } from './amounts.js' */
/** @import { Payment } from './balance.js' */
/** @import { Pairing } from './bank-currency.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt, LeftOutReason } from './index.js' */
/** @import { Tally } from './tally.js' */

/** @typedef {Record<string, string>} Choices by the id of the doubt */
/** @typedef {'guessed' | 'chosen' | 'remembered'} Origin of the amount's column: the guess, or her choice for this file
 *   or for an earlier one */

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
    const { header, titles } = table
    this.rows = table.rows.filter((row) => (left.get(row) ?? 'named') === 'named')

    // A balance often lacks the currency that each payment has.
    this.#currencies = new Currencies(header, this.rows.filter((row) => !left.has(row) || row.cells.some(readCurrency)), tally.given)

    const money = moneyColumns(header, this.rows, columns)
    const named = money.filter((i) => columnNames.balance.test(plainName(header[i])))
    this.others = money.filter((i) => !named.includes(i)).slice(0, 8)

    const isGuess = origin === 'guessed' && !tally.answered.columns && columns.amount !== undefined
    this.#billed = isGuess ? this.#currencies.accountAmount(this.#pairing(columns)) : undefined
    if (this.#billed !== undefined && !this.others.includes(this.#billed)) this.others.push(this.#billed)

    // A column with one value in all rows has the balance of the day of the export.
    this.balances = named.filter((i) => new Set(filledCells(this.rows, i)).size > 1).slice(0, 2)
    const stated = [...titles, ...[...left].filter(([, why]) => why === 'named' || why === 'no_transaction').map(([row]) => row)]
    /** The amounts in titles and footers. */
    this.stated = (stated.length > 40 ? [...stated.slice(0, 20), ...stated.slice(-20)] : stated).flatMap((row) => {
      const words = plainName(row.cells.filter((cell) => /\p{L}{4}/u.test(cell)).join(' '))
      return /total|summe|turnover/.test(words) ? [] : row.cells.slice(0, 50).flatMap((cell, i) => {
        const label = `${words} ${titles.includes(row) ? '' : plainName(header[i] ?? '')}`, value = this.#value(splitAmount(cell))
        return /[.,]\d\d?\D*$/.test(cell) && !isDate(cell) && !Number.isNaN(value) ? [{ row, label, value }] : []
      }).slice(0, 4)
    })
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
      return amounts.map((amount) => (amount && Math.abs(this.#value(amount)) * (leaves(amount) ? -1 : 1)) || 0)
    })
  }

  /** Each doubt's first choice holds unless a balance or she says otherwise. @returns {Doubt[]} */
  doubts() {
    const origin = this.#origin
    const { header, bank } = this.#table, { rows } = this, chosen = origin === 'chosen'
    /** @type {Doubt[]} */
    const doubts = this.others.map((i) => {
      const id = `column:${i + 1}`, row = rows.find((row) => /[1-9]/.test(cellOf(row, i)))?.line ?? 0
      if ((bank && origin === 'guessed') || chosen || i === this.#billed || this.#isAside(i)) this.quiet.add(id)
      const text = columnText(header, i)
      if (i === this.#billed) return { id, kind: 'column', row, text, choices: ['amount', 'ignore', 'fee'] }

      const isFee = bank?.columns?.fee === plainName(header[i])
      const choices = [...isFee ? ['fee', 'ignore'] : ['ignore', ...this.#columns.fee === undefined ? ['fee'] : []],
        ...chosen ? [] : ['amount']]
      return { id, kind: 'column', row, text, choices }
    })
    const named = rows.filter((row) => this.#left.has(row))
    const [first, last] = [rows.findIndex((row) => !this.#left.has(row)), rows.findLastIndex((row) => !this.#left.has(row))]
    for (const row of named.length > maxSuspects ? [] : named) {
      const doubt = rowDoubt('row', row, this.#columns, ['balance', 'payment']), at = rows.indexOf(row)
      this.named.set(row, doubt.id)
      if (at < first || at > last) this.quiet.add(doubt.id)
      doubts.push(doubt)
    }

    const moving = this.#rowsWithOwnBalance()
    const payments = rows.filter((row) => !this.#left.has(row))
    for (const { doubt, rows: undated, isPlain } of undatedDoubts(this.#table, payments, this.#columns, moving)) {
      this.#marked.set(doubt.id, undated)
      if (isPlain) this.quiet.add(doubt.id)
      doubts.push(doubt)
    }
    return [...doubts, ...this.#statusDoubts(moving)]
  }

  /** Whether a column's money plainly does not change the account. @param {number} column */
  #isAside(column) {
    const name = plainName(this.#table.header[column])
    if (columnNames.aside.test(name) || columnNames.foreign.test(name) || namesRole('currency', name)) return true

    // Beside debits and credits, it may repeat them.
    const rows = this.#columns.amount === undefined ? this.rows.slice(0, 200) : []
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
    const isOwn = (/** @type {number} */ at) => balances[at] !== balances[at - 1] && balances[at] !== balances[at + 1]

    return new Set(this.rows.filter((_, at) => /[1-9]/.test(balances[at]) && isOwn(at)))
  }

  /** The rows that count under these choices, and those that they leave out as not booked. @param {Choices} way */
  #counted(way) {
    /** @type {Map<Row, LeftOutReason>} */
    const unbooked = new Map()
    for (const [id, rows] of this.#marked)
      for (const row of way[id] === 'unbooked' ? rows : []) unbooked.set(row, id.startsWith('undated') ? 'pending' : 'cancelled')

    /** @type {[number, LeftOutReason][]} */
    const dropped = []
    const counted = []
    for (const [at, row] of this.rows.entries()) {
      const reason = unbooked.get(row)
      if (reason) dropped.push([at, reason])
      else if (!this.#left.has(row) || way[this.named.get(row) ?? ''] === 'payment') counted.push(at)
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

  /** The readings that these choices allow. isGuess is false for the second of two currencies. @param {Choices} way */
  async readings(way) {
    const [amount, fee = this.#columns.fee] = ['amount', 'fee']
      .map((role) => this.others.find((i) => way[`column:${i + 1}`] === role))
    const money = { ...amount === undefined ? this.#columns : withAmount(this.#table, this.rows, this.#columns, amount), fee }
    const unnamed = [undefined, ...this.others.filter((i) => i !== amount && i !== fee)]
    const layouts = (this.balances.length > 0 ? this.balances : unnamed).flatMap((balance) => {
      const pairing = this.#pairing(money, balance)
      return pairedColumns(money, pairing).map((columns, i) => ({ columns, balance, pairing, isGuess: i === 0 }))
    })

    const { counted, dropped } = this.#counted(way)
    const stated = this.stated.filter(({ row }) => way[this.named.get(row) ?? ''] !== 'payment').map(({ value }) => value)
    const renamed = Object.values(way).filter((choice) => choice === 'payment').length
    const readings = []
    for (const layout of layouts) {
      const payments = await this.payments(counted, layout)
      const turnovers = this.#turnovers.map((row) => this.#value(amountOf(row, layout.columns, {}).amount))
      const balanced = payments.filter(({ balance }) => !Number.isNaN(balance))
      for (const some of balanced.length > 1 && balanced.length < payments.length ? [payments, balanced] : [payments]) {
        const result = this.#judge(some, stated, turnovers)
        // Chance can explain one step in a column that is not called a balance.
        if (layout.balance !== undefined && this.balances.length === 0 && !(result.fits && result.agree > 1)) continue

        const blank = some === payments ? [] : payments.filter(({ balance }) => Number.isNaN(balance))
        // Among readings of one rank, the one wins that keeps rows without a balance, and leaves out those called a balance.
        readings.push({ ...result, ...layout, way, agree: result.agree - Number(blank.length > 0) / 2 - 2 * renamed,
          dropped: [...dropped, ...result.dropped, ...dropping(blank, 'pending')] })
      }
    }
    return readings
  }

  /** The rows that only sum up the others, and the doubt that is left about them. @param {Payment[]} payments
   * @returns {{sums: Payment[], ends?: Doubt}} */
  #summing(payments) {
    const { first, last = [], sure } = summingRows(payments) ?? {}, sums = first ? [first, ...last] : last
    const labelled = sums.some(({ at }) => this.rows[at].cells.some((cell) => /saldo|solde|balance/i.test(cell)))
    if (sums.length === 0 || labelled || (sure && (!first || last.length > 1 || !Number.isNaN(first.balance)))) return { sums }
    const ends = rowDoubt('row', this.rows[sums[0].at], this.#columns, ['payment', 'balance'])
    return { sums: this.#tally.given.settled?.[ends.id] === 'balance' ? sums : sure ? last : [], ends }
  }

  /** How well the payments agree with the balances; a higher rank is better.
   * @param {Payment[]} payments @param {number[]} stated @param {number[]} turnovers */
  #judge(payments, stated, turnovers) {
    const oneCurrency = payments.every(({ currency }) => currency === payments[0].currency)
    const { sums, ends } = oneCurrency && !bridges(stated, sumOf(payments)) ? this.#summing(payments) : { sums: [] }
    let kept = payments.filter((payment) => !sums.includes(payment))
    const running = followBalance(kept), mostAgree = running.agree > 0 && running.agree >= running.differ
    // Where all older rows have a balance, the newest ones without it are pending.
    const isPending = mostAgree && running.between === 0 && !bridges(stated, sumOf(kept))
    const pending = new Set(isPending ? running.after : [])
    kept = kept.filter((payment) => !pending.has(payment))
    const sum = sumOf(kept)
    const bridged = kept.length > 0 && oneCurrency &&
      (sums.length > 0 || matchesTurnovers(turnovers, kept) || (bridges(stated, sum) && (sum !== 0 || !!this.closing)))
    const differ = running.differ + Number(!bridged && oneCurrency && this.closing !== undefined), fits = bridged || mostAgree
    return { ...running, differ, fits, bridged, ends, outcome: `${sum} ${kept.filter(({ value }) => value).length} ${oneCurrency}`,
      unsigned: differ > 0 && running.turned === differ && new Set(kept.map(({ value }) => value < 0)).size === 1,
      rank: fits ? Number(bridged) / 2 - differ : -Infinity,
      dropped: [...dropping(sums, 'no_transaction'), ...dropping([...pending], 'pending')] }
  }
}

/** @param {Payment[]} payments @param {LeftOutReason} reason @returns {[number, LeftOutReason][]} */
const dropping = (payments, reason) => payments.map(({ at }) => [at, reason])
