// OFX 1 (SGML, where values have no end tags) and OFX 2 (XML), for accounts and cards.
//
// The tally collects the records, skipped rows and questions of an import.
import { inferDecimalMark, splitAmount } from './amounts.js'
import { addTransactions } from './bank.js'
import { addToGroup } from './lists.js'
import { tokensOf } from './markup.js'
import { balanceLines, oldestFirst } from './ofx-balances.js'
import { setDirections } from './ofx-directions.js'
import { limits, refusal } from './refusals.js'
import { reconcile, reportBalances, signedValue } from './statement.js'

/** @import { Entry } from './bank.js' */
/** @import { Reader } from './index.js' */
/** @import { TypedEntry } from './ofx-directions.js' */
/** @import { Statement } from './statement.js' */
/** @import { Tally } from './tally.js' */

/** @typedef {Record<string, string>} Values by the name of their element */
/** @typedef {{values: Values, isCard: boolean}} Account what a statement says beside its transactions */

const maxValueLength = 2000 // characters; the standard allows 390

const transactionMembers = new Set([
  'TRNTYPE',
  'DTPOSTED',
  'DTAVAIL',
  'TRNAMT',
  'FITID',
  'NAME',
  'MEMO',
  'CURSYM',
  'ORIGCURRENCY',
])

const statementMembers = new Set(['CURDEF', 'ACCTID', 'DTEND'])
const ledgerMembers = new Set(['BALAMT', 'DTASOF'])

/**
 * Returns a reader if the start of a file is OFX.
 * @param {string} head
 * @returns {Reader | undefined}
 */
export function ofx(head) {
  const isOFX = /^\s*(<|OFXHEADER)/i.test(head) && /<OFX[\s>]/i.test(head)
  return isOFX ? { kind: 'ofx', key: 'ofx', read } : undefined
}

/**
 * @param {AsyncIterable<string>} texts
 * @param {Tally} tally
 */
async function read(texts, tally) {
  const { transactions, pending } = await transactionsOf(texts)
  if (transactions.length + pending === 0) throw refusal('no_transactions')
  for (let i = 0; i < pending; i++) tally.leaveOut('pending')

  /** @type {Map<Account, TypedEntry[]>} */
  const accounts = new Map()
  await tally.run.each(transactions.entries(), ([at, { values, account }]) => {
    const entry = entryOf(values, at + 1, account.isCard)
    if (entry.type === 'HOLD') return tally.leaveOut('pending')

    addToGroup(accounts, account, entry)
  })

  const entries = [...accounts.values()].flat()
  const isSigned = setDirections(entries, tally)
  const mark = tally.allAnswers.decimal ?? inferDecimalMark(entries.map(({ amount }) => amount))?.mark

  /** @type {Set<Entry>} */
  const omitted = new Set()
  /** @type {ReturnType<typeof reconcile>[]} */
  const results = []

  // Leave out the entries that are really balances. This must wait while a question to the holder is open.
  await tally.run.each(tally.waiting ? [] : accounts, ([{ values }, accountEntries]) => {
    const statement = statementOf(values, accountEntries, isSigned, mark)
    const balances = balanceLines(statement, tally)
    results.push(reconcile(statement, balances))

    for (const { entry } of balances) {
      omitted.add(entry)
      tally.leaveOut('no_transaction')
    }
  })

  reportBalances(results, tally)

  const payments = entries.filter((entry) => !omitted.has(entry))
  await addTransactions(payments, tally, { sign: 'received', omitted: [...omitted] })
}

/** @param {string} [time] such as 20260314233000.000[-5:EST] */
const dayOf = (time = '') => time.trim().slice(0, 8)

/**
 * @param {Values} values
 * @param {number} row
 * @param {boolean} isCard
 * @returns {TypedEntry}
 */
function entryOf(values, row, isCard) {
  /** @param {string} name */
  const value = (name) => values[name]?.trim() ?? ''

  // Under ORIGCURRENCY the amount has been converted to the statement's currency. Under CURRENCY it has not.
  const ownCurrency = values.ORIGCURRENCY === undefined ? value('CURSYM') : ''

  return {
    row,
    isCard,
    type: value('TRNTYPE').toUpperCase(),
    date: dayOf(values.DTPOSTED),
    valueDate: dayOf(values.DTAVAIL),
    written: value('TRNAMT'),
    amount: splitAmount(value('TRNAMT')),
    payee: values.NAME,
    payer: values.NAME,
    text: values.MEMO,
    account: value('ACCTID'),
    reference: value('FITID'),
    currency: ownCurrency || value('CURDEF'),
  }
}

/**
 * OFX has no element for the opening balance. Its closing balance is often that of the day of the download.
 * @param {Values} values
 * @param {Entry[]} entries
 * @param {boolean} isSigned
 * @param {'.' | ','} [mark]
 * @returns {Statement}
 */
function statementOf({ CURDEF = '', BALAMT = '', DTASOF, DTEND }, entries, isSigned, mark) {
  const lines = oldestFirst(
    entries.map((entry) => ({
      entry,
      value: entry.currency === CURDEF.trim() ? signedValue(entry.amount, Boolean(entry.out), mark) : NaN,
    })),
  )

  // BALAMT is the closing balance, DTASOF its date, and DTEND the end of the statement's period.
  const ledger = splitAmount(BALAMT.trim())
  const lastDay = lines[lines.length - 1].entry.date
  const day = dayOf(DTASOF) || lastDay
  const endsPeriod = day === lastDay || (day > lastDay && day <= dayOf(DTEND))

  return {
    lines,
    opening: NaN,
    closing: signedValue(ledger, ledger?.sign === '-', mark),
    mayDiffer: !endsPeriod || !isSigned,
  }
}

/**
 * The values of each transaction, with CURDEF and ACCTID of its statement.
 * @param {AsyncIterable<string>} texts
 */
async function transactionsOf(texts) {
  /** @type {{values: Values, account: Account}[]} */
  const transactions = []
  /** @type {Account} */
  let account = { values: {}, isCard: false }
  let target = account.values
  let wantedElements = statementMembers
  let name = '' // of the element whose text is being collected
  let pending = 0
  let sawEndTag = false

  for await (const tokens of tokensOf(texts)) {
    for (const token of tokens) {
      if (token.text !== undefined) {
        if (name) target[name] = (target[name] + token.text).slice(0, maxValueLength)
        continue
      }

      // STMTRS is a statement (CCSTMTRS a card's), STMTTRN a transaction, and STMTTRNP a pending one.
      const open = token.open?.toUpperCase() ?? ''
      const close = token.close?.toUpperCase() ?? ''
      if (open === 'OFX' || close === 'OFX') sawEndTag = close === 'OFX'
      if (open === 'STMTTRNP') pending++
      if (open.endsWith('STMTRS')) account = { values: {}, isCard: open === 'CCSTMTRS' }

      // Choose the object that receives the next values, and the elements to collect for it.
      if (open === 'STMTTRN') {
        target = { ...account.values }
        wantedElements = transactionMembers
        transactions.push({ values: target, account })
      } else if (/STMTRS$|^(LEDGER|AVAIL)BAL$/.test(open) || /^(STMTTRN|BANKTRANLIST|LEDGERBAL)$/.test(close)) {
        target = account.values
        wantedElements = open === 'LEDGERBAL' ? ledgerMembers : statementMembers
      }
      if (transactions.length + pending > limits.rows) throw refusal('too_many_rows')

      name = wantedElements.has(open) ? open : ''
      if (name) target[name] = ''
    }
  }

  if (!sawEndTag) throw refusal('damaged')
  return { transactions, pending }
}
