// Chooses how to read a bank's table: of all ways that its doubts allow, the one that agrees best with its balances.
// A doubt that the balances do not decide goes to her.
import { splitAmount } from './amounts.js'
import { bridges, followBalance, summingRows, sumOf } from './balance.js'
import { filledCells } from './bank-columns.js'
import { moneyColumns, rowDoubt, withAmount } from './bank-doubts.js'
import { accountColumn, amountOf, cellOf, leftOutTest } from './bank-rows.js'
import { suspectedStatuses, unknownStatuses } from './bank-status.js'
import { closing, columnNames, opening } from './bank-words.js'
import { leavingTest } from './bank.js'
import { plainName } from './csv.js'
import { isDate } from './dates.js'
import { signedValue } from './statement.js'

/** @import { Amount } from './amounts.js' */
/** @import { Payment } from './balance.js' */
/** @import { Table } from './bank-rows.js' */
/** @import { Row } from './csv.js' */
/** @import { Columns, Doubt, LeftOutReason } from './index.js' */
/** @import { Tally } from './tally.js' */

/** @typedef {Record<string, string>} Choices by the id of the doubt */
/** @typedef {'guessed' | 'chosen' | 'remembered'} Origin of the amount's column: the guess, or her choice for this file
 *   or for an earlier one */

/** Readings times rows. Doubts beyond that are not tried, and go to her. */
const maxWork = 2_000_000

/**
 * left has the rows that do not count, and unused the columns with money that is not the amount.
 * confirms says whether a balance has confirmed a row.
 * @param {Table} table
 * @param {Columns} columns
 * @param {Origin} origin
 * @param {Tally} tally gets the doubts and notes
 */
export async function chooseReading(table, columns, origin, tally) {
  /** @type {Map<Row, LeftOutReason | 'named'>} */
  const left = new Map()
  const whyLeftOut = leftOutTest(table, columns)
  await tally.run.each(table.rows, (row) => {
    const reason = whyLeftOut(row)
    if (reason) left.set(row, reason)
  })
  const sheet = new Sheet(table, columns, left, tally)
  const doubts = sheet.doubts(origin), settled = tally.given.settled ?? {}
  /** @type {Choices[]} */
  let ways = [{}]
  const untried = new Set()
  for (const { id, choices } of doubts) {
    const given = choices.includes(settled[id])
    if (!given && ways.length * choices.length * Math.max(sheet.rows.length, 2000) > maxWork) untried.add(id)
    const tried = given ? [settled[id]] : untried.has(id) ? choices.slice(0, 1) : choices
    const isFree = (/** @type {Choices} */ way, /** @type {string} */ choice) =>
      tried.length === 1 || !/^(fee|amount)$/.test(choice) || !Object.values(way).includes(choice)
    ways = ways.flatMap((way) => tried.filter((choice) => isFree(way, choice)).map((choice) => ({ ...way, [id]: choice })))
  }
  const readings = []
  for (const way of ways) {
    for (const reading of await sheet.readings(way)) readings.push(reading)
    await tally.run.rest()
  }
  const best = readings.reduce((a, b) => (b.rank > a.rank || (b.rank === a.rank && b.fits && b.agree > a.agree) ? b : a))
  const rivals = readings.filter(({ rank, outcome }) => rank === best.rank && outcome !== best.outcome)
  for (const doubt of doubts) {
    const { id } = doubt, open = untried.has(id) || rivals.some(({ way }) => way[id] !== best.way[id])
    const dropsOnSuspicion = sheet.suspected.has(id) && best.way[id] === 'unbooked'
    if (settled[id] || dropsOnSuspicion || (open && !sheet.quiet.has(id))) tally.doubt(doubt, best.way[id])
  }
  for (const [at, reason] of best.dropped) left.set(sheet.rows[at], reason)
  for (const [row, reason] of left) if (reason === 'named' && best.way[sheet.named.get(row) ?? ''] === 'payment') left.delete(row)
  if (best.ends) tally.doubt(best.ends, settled[best.ends.id] ?? 'payment')
  const differing = sheet.rows[best.first] ?? sheet.closing
  // Amounts that lack their direction are wrong under each answer about the sign, so nothing can be assumed.
  if (best.unsigned || (best.differ > 0 && !best.fits))
    tally.doubt({ ...rowDoubt('balance', differing, best.columns, ['ignore']), firm: best.unsigned })
  else if (best.differ > 0) tally.note('gap', differing.line)
  const confirmed = best.fits && best.differ === 0
  const unused = [columns.amount ?? -1, ...sheet.others].filter((i) => i >= 0 && i !== best.columns.amount)
  return { columns: best.columns, left, unused, confirms: (/** @type {Row} */ row) =>
    confirmed && (best.bridged || best.currencies.has(cellOf(row, best.columns.currency))) }
}

/** The rows of a table that may be payments, as numbers. */
class Sheet {
  /** The doubts that are worth trying, but not worth a question. */
  quiet = new Set()
  /** The doubt's id for each row that calls itself a balance and may be a payment. @type {Map<Row, string>} */
  named = new Map()
  /** The doubts about words that may be no status at all. */
  suspected = new Set()
  /** The rows that each doubt about a status concerns. @type {Map<string, Row[]>} */
  #marked = new Map()
  /** @type {Map<string, number[]>} */
  #numbers = new Map()
  #table
  #columns
  #left
  #tally

  /** @param {Table} table @param {Columns} columns @param {Map<Row, string>} left @param {Tally} tally */
  constructor(table, columns, left, tally) {
    this.#table = table
    this.#columns = columns
    this.#left = left
    this.#tally = tally
    const { header, titles } = table
    this.rows = table.rows.filter((row) => (left.get(row) ?? 'named') === 'named')
    const written = filledCells(this.rows, columns.amount ?? columns.debit ?? columns.credit ?? 0).join('\n')
    /** @type {'.' | ','} */
    this.mark = tally.given.decimal ?? (/,\d\d?(\D|$)/.test(written) ? ',' : '.')
    const money = moneyColumns(header, this.rows, columns)
    const named = money.filter((i) => columnNames.balance.test(plainName(header[i])))
    this.others = money.filter((i) => !named.includes(i)).slice(0, 8)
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
    const opens = this.stated.some(({ label }) => opening.test(label))
    /** The row with the closing balance, if there is an opening one too. */
    this.closing = /** @type {Row} */ (opens ? this.stated.find(({ label }) => closing.test(label))?.row : undefined)
  }

  /** @param {Amount} [amount] @returns {number} NaN if there is none */
  #value(amount) {
    return signedValue(amount, amount?.sign === '-' || amount?.direction === 'debit', this.mark)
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

  /** Each doubt's first choice holds unless a balance or she says otherwise. @param {Origin} origin @returns {Doubt[]} */
  doubts(origin) {
    const { header, bank } = this.#table, { rows } = this, chosen = origin === 'chosen'
    /** @type {Doubt[]} */
    const doubts = this.others.map((i) => {
      const id = `column:${i + 1}`, row = rows.find((row) => /[1-9]/.test(cellOf(row, i)))?.line ?? 0
      if ((bank && origin === 'guessed') || chosen || columnNames.aside.test(plainName(header[i]))) this.quiet.add(id)
      const isFee = bank?.columns?.fee === plainName(header[i])
      const choices = [...isFee ? ['fee', 'ignore'] : ['ignore', ...this.#columns.fee === undefined ? ['fee'] : []],
        ...chosen ? [] : ['amount']]
      return { id, kind: 'column', row, text: header[i] || String(i + 1), choices }
    })
    const named = rows.filter((row) => this.#left.has(row))
    const [first, last] = [rows.findIndex((row) => !this.#left.has(row)), rows.findLastIndex((row) => !this.#left.has(row))]
    for (const row of named.length > 6 ? [] : named) { // more of them are the balances of days or pages
      const doubt = rowDoubt('row', row, this.#columns, ['balance', 'payment']), at = rows.indexOf(row)
      this.named.set(row, doubt.id)
      if (at < first || at > last) this.quiet.add(doubt.id)
      doubts.push(doubt)
    }
    return [...doubts, ...this.#statusDoubts()]
  }

  #statusDoubts() {
    const moving = this.#rowsWithOwnBalance()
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

  /** The readings that these choices allow. @param {Choices} way */
  async readings(way) {
    const [amount, fee = this.#columns.fee] = ['amount', 'fee']
      .map((role) => this.others.find((i) => way[`column:${i + 1}`] === role))
    const columns = { ...amount === undefined ? this.#columns : withAmount(this.#table, this.rows, this.#columns, amount), fee }
    const amounts = await this.#amounts(columns), fees = fee === undefined ? [] : await this.#column(fee)
    const feeSign = fees.filter((value) => value < 0).length > fees.filter((value) => value > 0).length ? 1 : -1
    const account = accountColumn(this.#table.header)
    const unbooked = new Set([...this.#marked].flatMap(([id, rows]) => (way[id] === 'unbooked' ? rows : [])))
    /** @type {[number, LeftOutReason][]} */
    const dropped = []
    const counted = [...this.rows.keys()].filter((at) => {
      const row = this.rows[at]
      if (!unbooked.has(row)) return !this.#left.has(row) || way[this.named.get(row) ?? ''] === 'payment'
      dropped.push([at, 'cancelled'])
      return false
    })
    const stated = this.stated.filter(({ row }) => way[this.named.get(row) ?? ''] !== 'payment').map(({ value }) => value)
    const readings = [], renamed = Object.values(way).filter((choice) => choice === 'payment').length
    const unnamed = [undefined, ...this.others.filter((i) => i !== amount && i !== fee)]
    for (const column of this.balances.length > 0 ? this.balances : unnamed) {
      const balances = column === undefined ? [] : await this.#column(column)
      const payments = counted.map((at) => ({
        at, value: amounts[at] + feeSign * (fees[at] || 0), balance: balances[at] ?? NaN, day: cellOf(this.rows[at], columns.date),
        currency: cellOf(this.rows[at], columns.currency), account: cellOf(this.rows[at], account),
      }))
      const balanced = payments.filter(({ balance }) => !Number.isNaN(balance))
      for (const some of balanced.length > 1 && balanced.length < payments.length ? [payments, balanced] : [payments]) {
        const result = this.#judge(some, stated)
        // Chance can explain one step in a column that is not called a balance.
        if (column !== undefined && this.balances.length === 0 && !(result.fits && result.agree > 1)) continue
        const blank = some === payments ? [] : payments.filter(({ balance }) => Number.isNaN(balance))
        // Among readings of one rank, the one wins that keeps rows without a balance, and leaves out those called a balance.
        readings.push({ ...result, way, columns, agree: result.agree - Number(blank.length > 0) / 2 - 2 * renamed,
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
   * @param {Payment[]} payments @param {number[]} stated */
  #judge(payments, stated) {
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
      (sums.length > 0 || (bridges(stated, sum) && (sum !== 0 || !!this.closing)))
    const differ = running.differ + Number(!bridged && oneCurrency && this.closing !== undefined), fits = bridged || mostAgree
    return { ...running, differ, fits, bridged, ends, outcome: `${sum} ${kept.filter(({ value }) => value).length} ${oneCurrency}`,
      unsigned: differ > 0 && running.turned === differ && new Set(kept.map(({ value }) => value < 0)).size === 1,
      rank: fits ? Number(bridged) / 2 - differ : -Infinity,
      dropped: [...dropping(sums, 'no_transaction'), ...dropping([...pending], 'pending')] }
  }
}

/** @param {Payment[]} payments @param {LeftOutReason} reason @returns {[number, LeftOutReason][]} */
const dropping = (payments, reason) => payments.map(({ at }) => [at, reason])
