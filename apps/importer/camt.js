// The account statement (CAMT.053) and the account report (CAMT.052) of ISO 20022, in all their versions.
//
// The tally collects the records, skipped rows and questions of an import.
import { readDirection, splitAmount } from './amounts.js'
import { wordId } from './bank-rows.js'
import { readStatus } from './bank-words.js'
import { addTransactions } from './bank.js'
import { plainName } from './csv.js'
import { tokensOf } from './markup.js'
import { limits, refusal } from './refusals.js'
import { reconcile, reportBalances, signedValue } from './statement.js'

/** @import { Entry } from './bank.js' */
/** @import { Reader } from './index.js' */
/** @import { Statement } from './statement.js' */
/** @import { Tally } from './tally.js' */

/** @typedef {Record<string, string[]>} Values The texts in an entry or a balance, by their name in `paths`. */

const details = 'NtryDtls/TxDtls'

/** The elements whose values are collected: statement, report, entry and balance. */
const roots = new Set(['Stmt', 'Rpt', 'Ntry', 'Bal'])

/** The paths below Ntry and Bal that are read, and the name under which each is kept. */
const paths = new Map(
  Object.entries({
    Amt: 'amount',
    CdtDbtInd: 'direction',
    RvslInd: 'reversal',
    AcctSvcrRef: 'reference',
    Sts: 'status',
    'Sts/Cd': 'status',
    'Sts/Prtry': 'ownStatus',
    'Tp/CdOrPrtry/Cd': 'type',
    'Tp/Cd': 'type',
    'BookgDt/Dt': 'date',
    'BookgDt/DtTm': 'date',
    'ValDt/Dt': 'valueDate',
    'ValDt/DtTm': 'valueDate',
    AddtlNtryInf: 'note',
    [`${details}/RltdPties/Cdtr/Nm`]: 'creditor',
    [`${details}/RltdPties/Cdtr/Pty/Nm`]: 'creditor',
    [`${details}/RltdPties/Dbtr/Nm`]: 'debtor',
    [`${details}/RltdPties/Dbtr/Pty/Nm`]: 'debtor',
    [`${details}/RmtInf/Ustrd`]: 'text',
    'TxDtls/RltdPties/Cdtr/Nm': 'creditor',
    'TxDtls/RltdPties/Dbtr/Nm': 'debtor',
    'TxDtls/RmtInf/Ustrd': 'text', // version 1
  }),
)

/**
 * Returns a reader if the start of a file is CAMT.
 * @param {string} head
 * @returns {Reader | undefined}
 */
export function camt(head) {
  const isCamt = /^\s*</.test(head) && /[<:]BkToCstmr(Stmt|AcctRpt)(V01)?[\s>]/.test(head)
  return isCamt ? { kind: 'camt', key: 'camt', read } : undefined
}

/**
 * The value, unless the payments of a batch differ in it.
 * @param {string[]} [values]
 */
const singleValue = (values = []) => (new Set(values).size === 1 ? values[0] : '')

/**
 * @param {AsyncIterable<string>} texts
 * @param {Tally} tally
 */
async function read(texts, tally) {
  /** @type {Entry[]} */
  const entries = []
  /** @type {ReturnType<typeof reconcile>[]} */
  const results = []
  /** @type {Values[]} */
  let balances = []
  let start = 0 // of this statement's entries
  let row = 0

  await eachRoot(texts, (name, values) => {
    if (name === 'Bal') {
      balances.push(values)
    } else if (name === 'Ntry') {
      row++
      if (!isBooked(values, row, tally)) {
        tally.leaveOut('pending')
      } else if (!readDirection(singleValue(values.direction))) {
        tally.addUnread(row, 'direction', singleValue(values.direction))
      } else {
        entries.push(entryOf(values, row))
      }
    } else {
      // A statement or report has ended.
      if (entries.length > start) {
        const statement = statementOf(entries.slice(start), balances)
        results.push(reconcile(statement))
      }

      start = entries.length
      balances = []
    }

    if (Math.max(row, balances.length) > limits.rows) throw refusal('too_many_rows')
  })

  if (row === 0) throw refusal('no_transactions')

  reportBalances(results, tally)
  await addTransactions(entries, tally, { decimal: '.' })
}

/**
 * Whether an entry is booked. The holder is asked about an unknown status.
 * @param {Values} values
 * @param {number} row
 * @param {Tally} tally
 */
function isBooked({ status, ownStatus }, row, tally) {
  const text = singleValue(status ?? ownStatus)
  if (/^(BOOK|PDNG|INFO|FUTR)$/.test(text)) return text === 'BOOK'
  if (readStatus(text)) return readStatus(text) === 'booked'

  const choices = ['booked', 'unbooked']
  return tally.addDoubt({ id: wordId('status', text), kind: 'status', row, text, choices }) === 'booked'
}

/**
 * @param {Values} values
 * @param {number} row
 * @returns {Entry}
 */
function entryOf(values, row) {
  const amount = splitAmount(singleValue(values.amount))

  // A reversal names the parties of the payment that it takes back.
  const isReversal = /^(true|1)$/.test(singleValue(values.reversal))
  const payee = singleValue(isReversal ? values.debtor : values.creditor)
  const payer = singleValue(isReversal ? values.creditor : values.debtor)

  // Not every bank swaps the parties of a reversal, so prefer the party that is not the account's owner.
  const owner = plainName(singleValue(values.owner))
  const others = [payee, payer].filter((name) => plainName(name) !== owner)
  const hasOneOtherParty = owner !== '' && others.length === 1 && (others[0] !== '' || isReversal)

  return {
    row,
    date: singleValue(values.date ?? values.valueDate).slice(0, 10),
    valueDate: singleValue(values.valueDate).slice(0, 10),
    written: singleValue(values.amount),
    amount: amount ? { ...amount, direction: readDirection(singleValue(values.direction)) } : undefined,
    currency: singleValue(values.currency),
    payee,
    payer,
    words: hasOneOtherParty ? { payee: others[0], payer: others[0] } : undefined,
    text: values.text?.join(' ') ?? singleValue(values.note),
    account: singleValue(values.account),
    reference: singleValue(values.reference),
  }
}

/**
 * Only booked balances count. A report during the day, and a page of a long statement, have interim ones (ITBD).
 * @param {Entry[]} entries
 * @param {Values[]} balances
 * @returns {Statement}
 */
function statementOf(entries, balances) {
  const { currency } = entries[0]
  const lines = entries.map((entry) => ({
    entry,
    value: entry.currency === currency ? signedValue(entry.amount, entry.amount?.direction === 'debit') : NaN,
  }))

  /** @param {string} type */
  const balancesOfType = (type) =>
    balances
      .filter((balance) => singleValue(balance.type) === type && singleValue(balance.currency) === currency)
      .map(({ amount, direction }) => signedValue(splitAmount(singleValue(amount)), singleValue(direction) === 'DBIT'))

  // CLBD is the closing balance, OPBD the opening one, and PRCD the closing balance of the previous statement.
  const interim = balancesOfType('ITBD')
  const closing = balancesOfType('CLBD').at(-1) ?? interim.pop() ?? NaN
  const opening = balancesOfType('OPBD').at(0) ?? balancesOfType('PRCD').at(0) ?? interim.at(0) ?? NaN
  return { lines, opening, closing }
}

/**
 * Calls visit at the end of each entry, balance and statement.
 * @param {AsyncIterable<string>} texts
 * @param {(name: string, values: Values) => void} visit
 */
async function eachRoot(texts, visit) {
  /** @type {{name: string, path: string, values?: Values}[]} the open elements; a path begins below the last root */
  const stack = []
  let account = ''
  let owner = ''
  let text = ''

  for await (const tokens of tokensOf(texts)) {
    for (const token of tokens) {
      if (token.text !== undefined) {
        text += token.text
        if (text.length > limits.length) throw refusal('too_long')
        continue
      }

      const name = token.open ?? token.close
      const localName = name.slice(name.indexOf(':') + 1, 100)
      const content = text.trim()
      text = ''

      if (token.open !== undefined) {
        const { path: parentPath, values } = stack.at(-1) ?? {}
        const path = parentPath ? `${parentPath}/${localName}` : localName
        if (roots.has(localName)) {
          stack.push({ name, path: '', values: { account: [account], owner: [owner] } })
        } else {
          stack.push({ name, path, values })
        }
        if (stack.length > limits.depth) throw refusal('too_deep')

        if (values && path === 'Amt') values.currency = [token.attributes.Ccy ?? '']
        if (path === 'Acct') owner = ''
        continue
      }

      // The token is an end tag.
      const element = stack.pop()
      if (element?.name !== name) throw refusal('damaged')

      const { path, values } = element
      const member = paths.get(path)
      if (values && member && content) {
        values[member] ??= []
        values[member].push(content)
      }

      if (path === 'Acct/Id/IBAN' || path === 'Acct/Id/Othr/Id') account = content
      if (path === 'Acct/Ownr/Nm') owner = content
      if (values && roots.has(localName)) visit(localName, values)
    }
  }

  if (stack.length > 0) throw refusal('damaged')
}
