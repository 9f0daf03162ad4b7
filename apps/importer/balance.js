// Checks a list of payments against the balances of their file. Amounts are whole numbers here, in ten-thousandths.

/**
 * @typedef {object} Payment
 * @property {number} at the index of its row
 * @property {number} value
 * @property {number} balance the running balance, or NaN
 * @property {string} day
 * @property {string} currency
 * @property {string} shopCurrency what may be the currency of the shop
 * @property {string} account
 */

/**
 * @typedef {object} BalanceCheck A step is the change from one running balance to the next.
 * @property {number} agree how many steps equal the sum of their payments
 * @property {number} differ how many steps do not
 * @property {number} reversed how many of the differing steps would agree with the opposite sign
 * @property {number} firstDiffering the lowest row index of a differing step, or Infinity
 * @property {number} between how many payments without a balance are older than the last balance
 * @property {Set<string>} currencies of the steps that agree
 * @property {Set<string>} shopCurrencies of the payments in the steps that agree
 * @property {Payment[]} before the payments that are older than the first balance
 * @property {Payment[]} after the payments that are newer than the last balance
 * @property {Payment[]} unchecked the payments without a balance that are part of no step
 */

/**
 * Counts the steps from one running balance to the next that the payments explain, and those that they do not.
 * The file may begin with its newest row, and a card's balance may count debt, so both orders are tried with both
 * signs, and the best result is returned.
 * @param {Payment[]} payments
 */
export function followBalance(payments) {
  let best = checkSteps(payments, 1)

  // Every step agrees, so no other order or sign can do better.
  if (best.agree === payments.length - 1) return best

  const reversed = payments.toReversed()
  for (const check of [checkSteps(payments, -1), checkSteps(reversed, 1), checkSteps(reversed, -1)]) {
    if (check.agree - check.differ > best.agree - best.differ) best = check
  }
  return best
}

/**
 * Checks the running balance for one order and sign.
 * @param {Payment[]} payments the oldest first
 * @param {number} sign 1, or -1 if the balance counts debt
 * @returns {BalanceCheck}
 */
function checkSteps(payments, sign) {
  const result = {
    agree: 0,
    differ: 0,
    reversed: 0,
    firstDiffering: Infinity,
    between: 0,
    currencies: new Set(),
    shopCurrencies: new Set(),
  }

  /**
   * Each account's last balance, with the payments since then and their sum.
   * @type {Map<string, {balance: number, sum: number, since: Payment[]}>}
   */
  const accounts = new Map()
  /** @type {Payment[]} */
  const before = []

  payments.forEach((payment, i) => {
    const { at, value, balance, day, currency } = payment
    const key = currency + payment.account
    let account = accounts.get(key)
    if (!account) {
      account = { balance: NaN, sum: 0, since: [] }
      accounts.set(key, account)
    }

    account.sum += sign * value
    if (Number.isNaN(balance)) {
      account.since.push(payment)
      return
    }

    // Some banks repeat the end-of-day balance on each row. The step then ends at the day's last row.
    const next = payments[i + 1]
    if (next?.balance === balance && next.day === day && next.value !== 0) return

    const step = balance - account.balance
    if (step === account.sum) {
      if (step !== 0) result.agree++
      result.currencies.add(currency)
      for (const explained of [...account.since, payment]) result.shopCurrencies.add(explained.shopCurrency)
    } else if (!Number.isNaN(step)) {
      result.differ++
      if (step === -account.sum) result.reversed++
      result.firstDiffering = Math.min(result.firstDiffering, at)
    } else {
      // This is the account's first balance, so the payments before it cannot be checked.
      for (const older of account.since) before.push(older)
    }

    result.between += account.since.length
    account.balance = balance
    account.sum = 0
    account.since.length = 0
  })

  const after = [...accounts.values()].flatMap(({ balance, since }) => (Number.isNaN(balance) ? [] : since))
  const unchecked = before.concat([...accounts.values()].flatMap(({ since }) => since))
  return { ...result, before, after, unchecked }
}

/** @param {Payment[]} payments */
export const sumOf = (payments) => payments.reduce((sum, { value }) => sum + value, 0)

/**
 * Whether the sum leads from one stated amount to another, as from an opening to a closing balance. Signs are ignored,
 * because a file may print them in another cell.
 * @param {number[]} stated
 * @param {number} sum
 */
export function linksBalances(stated, sum) {
  const size = Math.abs(sum)
  for (const [i, a] of stated.entries()) {
    for (const b of stated.slice(i + 1)) {
      if ([Math.abs(a - b), Math.abs(a + b)].includes(size)) return true
    }
  }
  return false
}

/**
 * Whether the stated amounts have the sum of the debits and that of the credits.
 * @param {number[]} stated
 * @param {Payment[]} payments
 */
export function matchesTurnovers(stated, payments) {
  if (stated.length < 2) return false

  const debits = sumOf(payments.filter(({ value }) => value < 0))
  const sizes = stated.map(Math.abs)
  return sizes.includes(-debits) && sizes.includes(sumOf(payments) - debits)
}

/**
 * Whether a row has a running balance that is not its amount. A missing balance is NaN, which gives false.
 * @param {Payment} payment
 */
const hasOwnBalance = ({ balance, value }) => Math.abs(Math.abs(balance) - Math.abs(value)) > 0

/**
 * @typedef {object} SummaryRows Rows at the ends of a table that only sum up the others.
 * @property {Payment} [first] the opening balance. Without turnovers it may also be a payment, and `last` the total
 * @property {Payment[]} last the closing balance, the turnovers (total debits and total credits), or both
 * @property {boolean} sure the last rows share a day, and a coincidence is unlikely
 */

const summaryLayouts = [
  { hasBalances: false, footerRows: 2 }, // two turnovers
  { hasBalances: true, footerRows: 3 }, // the closing balance and two turnovers
  { hasBalances: true, footerRows: 2 }, // the closing balance and one turnover
  { hasBalances: true, footerRows: 1 }, // the closing balance alone
]

/**
 * Finds summary rows by arithmetic alone.
 * @param {Payment[]} payments
 */
export function findSummaryRows(payments) {
  const orders = [payments, payments.toReversed()]
  for (const layout of summaryLayouts) {
    for (const ordered of orders) {
      const summary = matchSummary(ordered, layout)
      if (summary) return summary
    }
  }
}

/**
 * Returns the summary rows if the ends of the table add up as this layout requires.
 * @param {Payment[]} payments the oldest first
 * @param {{hasBalances: boolean, footerRows: number}} layout
 * @returns {SummaryRows | undefined}
 */
function matchSummary(payments, { hasBalances, footerRows }) {
  const body = payments.slice(hasBalances ? 1 : 0, -footerRows)
  const footer = payments.slice(-footerRows)
  const sum = sumOf(body)
  if (sum === 0) return

  const opening = payments[0]
  const closing = hasBalances ? footer.find(({ value }) => value === opening.value + sum) : undefined
  if (hasBalances && (!closing || hasOwnBalance(closing))) return
  if (!hasBalances && body.length < 2) return

  // Each other row of the footer must be a different turnover.
  const debits = body.reduce((total, { value }) => total - Math.min(value, 0), 0)
  const turnovers = [debits, sum + debits]
  const turnoverSizes = footer.filter((row) => row !== closing).map(({ value }) => Math.abs(value))
  if (new Set(turnoverSizes).size < turnoverSizes.length) return
  if (!turnoverSizes.every((value) => turnovers.includes(value))) return

  // A sum without cents matches by chance more easily, so it needs more distinct amounts.
  const distinct = new Set(body.slice(0, 50).map(({ value }) => Math.abs(value))).size
  const minDistinct = sum % 10_000 === 0 ? 6 : 3
  const sure = distinct >= minDistinct && footer.every(({ day }) => day === footer[0].day)
  return { first: hasBalances && !hasOwnBalance(opening) ? opening : undefined, last: footer, sure }
}
