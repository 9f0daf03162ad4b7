// Pairs a table's amount with its currency. A purchase abroad has two amounts, the shop's and the account's, and a
// column of currencies belongs to only one of them.
//
// Throughout, `shop` is the index of the column that may hold the shop's currency, and `other` that of a second
// currency column. A doubt is a question to the holder about what the file leaves open.
import { isNonZero, readCurrency, splitAmount, valueOf } from './amounts.js'
import { filledCells, isAmount, isHeadingOf, isRateHeading } from './bank-columns.js'
import { rowText, takenColumns } from './bank-doubts.js'
import { amountOf, cellOf, headerCurrency } from './bank-rows.js'
import { columnNames } from './bank-words.js'
import { plainName } from './csv.js'
import { most } from './lists.js'

/** @import { Amount } from './amounts.js' */
/** @import { Row } from './csv.js' */
/** @import { Answers, Columns, Doubt } from './index.js' */

/**
 * @typedef {object} Pairing A column of currencies that may be the shop's, and whether the amount is in them.
 * @property {number} shop the index of that column
 * @property {number} [other] the column with the amount's currency, if the amount is not in the shop's
 * @property {Row} example a row in which that matters
 * @property {number} [secondAmount] the column with the example's second amount, or with its rate
 * @property {string} [homeCurrency] the currency of the rows that were not converted
 * @property {boolean} [hasPlainRows] some rows were not converted. Otherwise the second amount may be a balance
 * @property {boolean} [isSteady] each currency has one rate. Otherwise the account itself may have several currencies
 * @property {boolean} varies the column has several currencies
 * @property {boolean} [isInShopCurrency] whether the amount is in the shop's currency; undefined if that is unknown
 * @property {Doubt} doubt
 */

const samplesPerCurrency = 50
const maxCodeColumns = 6

/** @param {Amount} [amount] */
const sizeOf = (amount) => Number(amount && valueOf(amount, '.')) || 0

/**
 * The rate in a cell such as "1 USD = 390 HUF", or 0.
 * @param {string} cell
 */
function readRate(cell) {
  const numbers = (cell.match(/\d+([.,]\d+)?/g) ?? []).map((digits) => Number(digits.replace(',', '.')))
  return numbers.find((number) => number !== 1) ?? numbers[0] ?? 0
}

/**
 * Whether all rows have about the same rate.
 * @param {number[]} rates
 */
const areSteady = (rates) => Math.max(...rates) < Math.min(...rates) * 1.25

/**
 * What a heading says beside "amount" or "currency".
 * @param {string} [name] a heading, as plainName gives it
 */
const qualifier = (name = '') =>
  name
    .split(' ')
    .filter((word) => word.length > 2 && !isHeadingOf('amount', word) && !isHeadingOf('currency', word))
    .join(' ')

/** Finds the currency columns of a table, and decides which amount each belongs to. */
export class Currencies {
  #header
  #names
  #allAnswers
  /**
   * The first rows of each currency, for each column of them.
   * @type {Map<number, Map<string, Row[]>>}
   */
  #samples = new Map()

  /**
   * @param {string[]} header
   * @param {Row[]} rows
   * @param {Answers} allAnswers
   */
  constructor(header, rows, allAnswers) {
    this.#header = header
    this.#names = header.map(plainName)
    this.#allAnswers = allAnswers

    for (const column of header.keys()) {
      const cells = filledCells(rows, column).filter((cell) => cell !== '-')
      const hasCodes = cells.filter(readCurrency).length > cells.length * 0.9
      if (hasCodes && this.#samples.size < maxCodeColumns) this.#samples.set(column, groupByCurrency(rows, column))
    }
  }

  /**
   * Finds the column that may hold the shop's currency, and decides whether the amount is in that currency. Returns
   * undefined if no row shows a conversion or an unexpected currency.
   * @param {Columns} columns
   * @param {{balance?: number, isAccount: boolean, isChosen: boolean}} known the column of the running balance, whether
   *   the amount is known to be the account's, and whether the holder has chosen it against the guess
   * @returns {Pairing | undefined}
   */
  pair(columns, { balance, isAccount, isChosen }) {
    const [shop, ...rest] = this.#currencyColumns(columns)
    if (shop === undefined) return undefined

    const isAssigned = shop === columns.currency
    const other = rest.find((i) => i === columns.currency) ?? rest.find((i) => !this.#samples.get(i)?.has(''))
    const evidence = this.#findConversion(shop, other, columns, balance) ?? this.#unexpectedCurrency(shop, columns)
    if (!evidence) return undefined

    const { example } = evidence
    const amountColumn = columns.amount ?? columns.debit ?? columns.credit ?? 0
    /** @type {Doubt} */
    const doubt = {
      id: `currency:${shop + 1}-${amountColumn + 1}`,
      kind: 'currency',
      row: example.line,
      text: rowText(example, columns),
      currency: readCurrency(cellOf(example, shop)),
      choices: ['yes', 'no'],
    }
    const pairing = { ...evidence, shop, other, doubt, varies: this.#currencyCount(shop) > 1 }

    const answer = this.#allAnswers.settled?.[doubt.id] ?? ''
    if (doubt.choices.includes(answer)) return { ...pairing, isInShopCurrency: answer === 'yes' }

    // The holder has answered with columns that do not use this one as the currency, which can amount to a "no".
    const isRemoved = columns.currency === undefined && isHeadingOf('currency', this.#names[shop])
    const isDeclined = this.#allAnswers.columns && !isAssigned && (isChosen || isRemoved)
    return { ...pairing, isInShopCurrency: isDeclined ? false : this.#byHeadings(pairing, columns, isAccount) }
  }

  /**
   * The column with the account's amount, if the paired amount is plainly the shop's.
   * @param {Pairing} [pairing]
   */
  accountAmount(pairing) {
    if (!pairing?.isInShopCurrency || pairing.secondAmount === undefined || !pairing.isSteady) return undefined

    const { secondAmount, other, varies } = pairing
    const name = this.#names[secondAmount]
    const isAside = [columnNames.aside, columnNames.foreign].some((words) => words.test(name))
    if (isAside || isRateHeading(name) || !this.#isFilled(secondAmount, pairing.shop)) return undefined
    if (columnNames.billed.test(name)) return secondAmount

    // Otherwise it takes an amount's heading, a column of rates, and a single currency for the second amount.
    if (!varies || !isHeadingOf('amount', name) || !this.#names.some(isRateHeading)) return undefined

    const hasOneCurrency =
      other === undefined
        ? Boolean(headerCurrency(this.#header, { amount: secondAmount }))
        : this.#currencyCount(other) === 1
    return hasOneCurrency ? secondAmount : undefined
  }

  /**
   * Whether a column has amounts in the rows of each currency.
   * @param {number} column
   * @param {number} shop
   */
  #isFilled(column, shop) {
    const groups = [...(this.#samples.get(shop)?.values() ?? [])]
    return groups.every((rows) => rows.some((row) => isNonZero(cellOf(row, column))))
  }

  /** @param {number} column */
  #currencyCount(column) {
    return this.#samples.get(column)?.size ?? 0
  }

  /**
   * The columns of currencies, the likeliest for the shop's first.
   * @param {Columns} columns
   */
  #currencyColumns({ currency }) {
    /** @param {number} i */
    const isForeign = (i) => Number(columnNames.foreign.test(this.#names[i]))

    return [...this.#samples.keys()]
      .filter((i) => i === currency || !columnNames.fee.test(qualifier(this.#names[i])))
      .sort(
        (a, b) =>
          isForeign(b) - isForeign(a) ||
          this.#currencyCount(b) - this.#currencyCount(a) ||
          Number(a === currency) - Number(b === currency),
      )
  }

  /**
   * Finds a currency whose rows have a second, different amount, or a rate.
   * @param {number} shop
   * @param {number | undefined} other
   * @param {Columns} columns
   * @param {number} [balance]
   * @returns {Pick<Pairing, 'example' | 'secondAmount' | 'homeCurrency' | 'isSteady' | 'hasPlainRows'> | undefined}
   */
  #findConversion(shop, other, columns, balance) {
    const groups = [...(this.#samples.get(shop) ?? [])]
    /** @param {Row} row */
    const isUnusual = (row) => readCurrency(cellOf(row, shop)) !== readCurrency(cellOf(row, other))

    const sampleRows = groups.flatMap(([, rows]) => rows)
    for (const secondAmount of this.#secondAmountColumns(sampleRows, columns, balance)) {
      const name = this.#names[secondAmount]
      const isRate = isRateHeading(name)
      /** @param {Row} row */
      const rateOf = (row) => {
        const cell = cellOf(row, secondAmount)
        if (isRate) return readRate(cell)
        const { amount } = amountOf(row, columns, {})
        return sizeOf(splitAmount(cell)) / sizeOf(amount)
      }
      const isNamed = isRate || columnNames.foreign.test(name) || columnNames.billed.test(name)

      const converted = groups.filter(
        ([code, rows]) => code && isConverted(rows.map(rateOf), groups.length > 1, isNamed),
      )
      const unconverted = groups.filter((group) => !converted.includes(group))
      const rows = converted.flatMap(([, groupRows]) => groupRows)
      const example = rows.find((row) => isUnusual(row) && rateOf(row) > 0 && rateOf(row) !== 1)

      // Whole numbers in every row may be references.
      const isMoney =
        isNamed ||
        isHeadingOf('amount', name) ||
        unconverted.length > 0 ||
        rows.some((row) => /[.,]/.test(cellOf(row, secondAmount)))
      const homeCurrency = unconverted.length === 1 ? readCurrency(unconverted[0][0]) : undefined
      const isSteady = converted.every(([, groupRows]) => areSteady(groupRows.map(rateOf)))
      if (example && isMoney) {
        return { example, secondAmount, homeCurrency, isSteady, hasPlainRows: unconverted.length > 0 }
      }
    }
  }

  /**
   * The columns that may have a second amount or a rate, the likeliest first.
   * @param {Row[]} rows
   * @param {Columns} columns
   * @param {number} [balance]
   */
  #secondAmountColumns(rows, columns, balance) {
    const taken = [...takenColumns(columns), balance]

    // Columns that are named as amounts come first, and rates last.
    const ranks = this.#names.map((name) => {
      if (isRateHeading(name)) return 2
      return isHeadingOf('amount', name) || columnNames.foreign.test(name) || columnNames.billed.test(name) ? 0 : 1
    })

    return [...this.#names.keys()]
      .filter((i) => {
        const name = this.#names[i]
        if (
          taken.includes(i) ||
          columnNames.balance.test(name) ||
          columnNames.fee.test(name) ||
          columnNames.part.test(name)
        ) {
          return false
        }

        const cells = filledCells(rows, i).filter((cell) => cell !== '-')
        return isRateHeading(name) || most(cells, isAmount)
      })
      .sort((a, b) => ranks[a] - ranks[b])
  }

  /**
   * Without a conversion, a row whose currency is not the expected one.
   * @param {number} shop
   * @param {Columns} columns
   * @returns {Pick<Pairing, 'example'> | undefined}
   */
  #unexpectedCurrency(shop, columns) {
    if ((columns.currency ?? shop) !== shop) return undefined

    const groups = [...(this.#samples.get(shop) ?? [])].sort(([, a], [, b]) => b.length - a.length)
    const answeredCurrency = columns.currency === undefined ? this.#allAnswers.currency : undefined
    const expected = headerCurrency(this.#header, columns) ?? answeredCurrency ?? groups[0][0]
    for (const [code, rows] of groups) {
      if (code && code !== expected) return { example: rows[0] }
    }
  }

  /**
   * Whether the amount is in the shop's currency, if the headings say so.
   * @param {Pairing} pairing
   * @param {Columns} columns
   * @param {boolean} isAccount
   */
  #byHeadings(pairing, columns, isAccount) {
    const { shop, other, example, secondAmount, varies, isSteady, hasPlainRows, doubt } = pairing
    const { amount = -1 } = columns
    /** @param {number} i */
    const name = (i = -1) => this.#names[i] ?? ''
    /** @param {number | undefined} i */
    const isForeign = (i) => columnNames.foreign.test(name(i)) && !isRateHeading(name(i))
    /** @param {number | undefined} i */
    const isBilled = (i) => columnNames.billed.test(name(i))

    const headingCurrency = headerCurrency(this.#header, columns)
    if (headingCurrency) return headingCurrency === doubt.currency && !varies
    if (isForeign(shop)) return isForeign(amount)
    if (secondAmount === undefined) return undefined

    const amountCurrency = amountOf(example, columns, {}).amount?.currency
    const secondCurrency =
      headerCurrency(this.#header, { amount: secondAmount }) ?? splitAmount(cellOf(example, secondAmount))?.currency
    if (amountCurrency && amountCurrency !== secondCurrency) return amountCurrency === doubt.currency

    if (secondCurrency && !amountCurrency && !isRateHeading(name(secondAmount))) {
      return secondCurrency !== doubt.currency
    }

    // One currency in all rows may be the account's. So may several, if the second column has several too.
    const answeredCurrency = this.#allAnswers.currency
    if (!varies && other === undefined && answeredCurrency === doubt.currency) return true

    const looksLikeShopCurrency =
      other === undefined ? varies || answeredCurrency !== undefined : varies && this.#currencyCount(other) === 1
    if (looksLikeShopCurrency && !isBilled(shop)) {
      if (isForeign(amount) || isBilled(secondAmount)) return true
      const isAccountAmount = (isAccount && hasPlainRows) || isBilled(amount) || isForeign(secondAmount)
      if (isSteady && isAccountAmount) return false
    }
    return this.#byMatchingHeadings(pairing, amount, secondAmount)
  }

  /**
   * Whether the shop's currency column belongs to the amount rather than to the second amount, by its position or
   * wording.
   * @param {Pairing} pairing
   * @param {number} amount
   * @param {number} secondAmount
   */
  #byMatchingHeadings({ shop, other }, amount, secondAmount) {
    /** @param {number} i */
    const name = (i) => this.#names[i] ?? ''

    // Two currency columns with the same heading each stand on the same side of their amount.
    if (other !== undefined && name(shop) === name(other)) {
      if (shop - amount === other - secondAmount) return true
      return other - amount === shop - secondAmount ? false : undefined
    }

    // "Billing currency" goes with "Billing amount". A bare "Currency" goes with "Amount" only if there is a second
    // one.
    /**
     * @param {number | undefined} currencyColumn
     * @param {number} moneyColumn
     */
    const matches = (currencyColumn, moneyColumn) => {
      if (currencyColumn === undefined) return false
      const words = qualifier(name(currencyColumn))
      if (words === '' && other === undefined) return false
      return words === qualifier(name(moneyColumn))
    }

    const suggestsShop = matches(shop, amount) || matches(other, secondAmount)
    const suggestsAccount = matches(shop, secondAmount) || matches(other, amount)
    return suggestsShop === suggestsAccount ? undefined : suggestsShop
  }
}

/**
 * Returns the first rows of each currency in a column. The key '' has those without one.
 * @param {Row[]} rows
 * @param {number} column
 */
function groupByCurrency(rows, column) {
  /** @type {Map<string, Row[]>} */
  const groups = new Map()
  for (const row of rows) {
    const code = readCurrency(cellOf(row, column)) ?? ''
    const group = groups.get(code) ?? []
    if (group.length < samplesPerCurrency) group.push(row)
    groups.set(code, group)
  }
  return groups
}

/**
 * Whether the rows of one currency were converted.
 * @param {number[]} rates between the two amounts of each row, or 0 if it has only one
 * @param {boolean} amongOthers the table has other currencies too
 * @param {boolean} isNamed the heading speaks of a conversion
 */
function isConverted(rates, amongOthers, isNamed) {
  const validRates = rates.filter((rate) => rate > 0 && rate !== 1 && Number.isFinite(rate))

  // Among several currencies, half of the rows suffice. A sole currency needs a rate in every row.
  if (amongOthers) return validRates.length * 2 >= rates.length

  const isSteady = validRates.length > 1 && Math.max(...validRates) < Math.min(...validRates) * 1.1
  return validRates.length === rates.length && (isNamed || isSteady)
}

/**
 * The columns with each currency that the pairing allows, the guessed one first.
 * @param {Columns} columns
 * @param {Pairing} [pairing]
 * @returns {Columns[]}
 */
export function pairedColumns(columns, pairing) {
  if (!pairing) return [columns]

  const inShops = { ...columns, currency: pairing.shop }
  const inAccounts = { ...columns, currency: pairing.other }
  if (pairing.isInShopCurrency !== undefined) return [pairing.isInShopCurrency ? inShops : inAccounts]
  return columns.currency === pairing.shop ? [inShops, inAccounts] : [inAccounts, inShops]
}
