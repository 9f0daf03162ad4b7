// Holds a list of payments against the balances of their file. Amounts are whole numbers here, in ten-thousandths.

/**
 * @typedef {object} Payment
 * @property {number} at its place among the rows
 * @property {number} value
 * @property {number} balance the running one, or NaN
 * @property {string} day
 * @property {string} currency
 * @property {string} shopCurrency what may be the currency of the shop
 * @property {string} account
 */

/**
 * Counts the steps from one running balance to the next that the payments explain, and those that they do not.
 * The file may begin with its newest row, and a card's balance may count debt, so the best of four ways is returned.
 * @param {Payment[]} payments
 */
export function followBalance(payments) {
  let best = follow(payments, 1)
  if (best.agree === payments.length - 1) return best
  const reversed = payments.toReversed()
  for (const way of [follow(payments, -1), follow(reversed, 1), follow(reversed, -1)])
    if (way.agree - way.differ > best.agree - best.differ) best = way
  return best
}

/**
 * first is the topmost row that differs. turned counts the steps that only the other sign explains.
 * after has the payments that are newer than the last balance, and between counts the other rows without one.
 * before has those that are older than the first balance, and unchecked all that have no balance and stand between no two.
 * @param {Payment[]} payments the oldest first @param {number} sign
 */
function follow(payments, sign) {
  const result = { agree: 0, differ: 0, turned: 0, first: Infinity, between: 0, currencies: new Set(), shopCurrencies: new Set() }
  /** @type {Map<string, {balance: number, sum: number, since: Payment[]}>} */
  const accounts = new Map()
  /** @type {Payment[]} */
  const before = []
  payments.forEach((payment, i) => {
    const { at, value, balance, day, currency } = payment, key = currency + payment.account, next = payments[i + 1]
    let account = accounts.get(key)
    if (!account) accounts.set(key, account = { balance: NaN, sum: 0, since: [] })
    account.sum += sign * value
    if (Number.isNaN(balance)) return account.since.push(payment)
    if (next?.balance === balance && next.day === day && next.value !== 0) return // each row has the balance of the day's end
    const step = balance - account.balance
    if (step === account.sum) {
      result.agree += Number(step !== 0)
      result.currencies.add(currency)
      for (const explained of [...account.since, payment]) result.shopCurrencies.add(explained.shopCurrency)
    } else if (!Number.isNaN(step)) {
      result.differ++
      result.turned += Number(step === -account.sum)
      result.first = Math.min(result.first, at)
    } else {
      for (const older of account.since) before.push(older)
    }
    result.between += account.since.length
    account.balance = balance
    account.sum = account.since.length = 0
  })

  const after = [...accounts.values()].flatMap(({ balance, since }) => (Number.isNaN(balance) ? [] : since))
  const unchecked = before.concat([...accounts.values()].flatMap(({ since }) => since))
  return { ...result, before, after, unchecked }
}

/** @param {Payment[]} payments */
export const sumOf = (payments) => payments.reduce((sum, { value }) => sum + value, 0)

/** Whether the sum leads from one of the stated amounts to another. Their signs may stand elsewhere, and do not count.
 * @param {number[]} stated @param {number} sum */
export const bridges = (stated, sum) => stated.some((a, i) => stated.slice(i + 1).some((b) =>
  [Math.abs(a - b), Math.abs(a + b)].includes(Math.abs(sum))))

/** Whether the stated amounts have the sum of the debits and that of the credits. @param {number[]} stated @param {Payment[]} payments */
export function matchesTurnovers(stated, payments) {
  if (stated.length < 2) return false

  const leaving = sumOf(payments.filter(({ value }) => value < 0))
  const sizes = stated.map(Math.abs)
  return sizes.includes(-leaving) && sizes.includes(sumOf(payments) - leaving)
}

/** Whether a row has a running balance that is not its amount. @param {Payment} payment */
const moves = ({ balance, value }) => Math.abs(Math.abs(balance) - Math.abs(value)) > 0

/**
 * Finds rows at the two ends that only sum up the others: last has the turnovers or a closing balance, and first is the
 * opening one. They are sure if the last ones share a day, and chance can hardly explain the match.
 * Without turnovers, first may also be a payment, and last the total.
 * @param {Payment[]} payments
 * @returns {{first?: Payment, last: Payment[], sure: boolean} | undefined}
 */
export function summingRows(payments) {
  const orders = [payments, payments.toReversed()]
  for (const [head, tail] of [[0, 2], [1, 3], [1, 2], [1, 1]]) {
    for (const ordered of orders) {
      const inner = ordered.slice(head, -tail), last = ordered.slice(-tail), sum = sumOf(inner)
      const leaving = inner.reduce((all, { value }) => all - Math.min(value, 0), 0), turnovers = [leaving, sum + leaving]
      const closing = head ? last.find(({ value }) => value === ordered[0].value + sum) : undefined
      const others = last.filter((row) => row !== closing).map(({ value }) => Math.abs(value))
      if (sum === 0 || (head ? !closing || moves(closing) : inner.length < 2) || new Set(others).size < others.length) continue
      if (!others.every((value) => turnovers.includes(value))) continue
      const distinct = new Set(inner.slice(0, 50).map(({ value }) => Math.abs(value))).size
      const sure = distinct >= (sum % 10_000 === 0 ? 6 : 3) && last.every(({ day }) => day === last[0].day)
      return { first: head && !moves(ordered[0]) ? ordered[0] : undefined, last, sure }
    }
  }
}
