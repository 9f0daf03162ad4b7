// OFX 1 (SGML, where values have no end tags) and OFX 2 (XML), for accounts and cards.
import { splitAmount } from './amounts.js'
import { addTransactions } from './bank.js'
import { tokensOf } from './markup.js'
import { limits, refusal } from './refusals.js'

/** @import { Entry } from './bank.js' */
/** @import { Reader } from './index.js' */
/** @import { Tally } from './tally.js' */

const maxValue = 2000 // characters; the standard allows 390
const members = new Set(['TRNTYPE', 'DTPOSTED', 'DTAVAIL', 'TRNAMT', 'FITID', 'NAME', 'MEMO', 'CURSYM', 'ORIGCURRENCY'])
const debitTypes = /^(DEBIT|POS|ATM|CHECK|FEE|SRVCHG|DIRECTDEBIT|CASH)$/i, creditTypes = /^(CREDIT|DEP|DIRECTDEP|DIV)$/i

/** @param {string} head @returns {Reader | undefined} */
export const ofx = (head) =>
  (/^\s*(<|OFXHEADER)/i.test(head) && /<OFX[\s>]/i.test(head) ? { kind: 'ofx', key: 'ofx', read } : undefined)

/** @param {AsyncIterable<string>} texts @param {Tally} tally */
async function read(texts, tally) {
  const { transactions, pending } = await transactionsOf(texts)
  if (transactions.length + pending === 0) throw refusal('no_transactions')
  for (let i = 0; i < pending; i++) tally.leave('pending')
  // The standard wants signed amounts. If most debits have no minus, she is asked.
  const debits = transactions.filter((t) => debitTypes.test(t.TRNTYPE?.trim()))
  const unsigned = debits.filter((t) => !t.TRNAMT?.includes('-')).length * 2 > debits.length
  /** @type {Entry[]} */
  const entries = []
  await tally.run.each(transactions, (t) => {
    /** @param {string} name */
    const value = (name) => t[name]?.trim() ?? ''
    const amount = splitAmount(value('TRNAMT'))
    if (amount && amount.sign !== '-' && unsigned && creditTypes.test(value('TRNTYPE'))) amount.direction = 'credit'
    entries.push({
      row: entries.length + 1, date: value('DTPOSTED').slice(0, 8), valueDate: value('DTAVAIL').slice(0, 8),
      written: value('TRNAMT'), amount, payee: t.NAME, payer: t.NAME, text: t.MEMO, account: value('ACCTID'),
      reference: value('FITID'),
      // Under ORIGCURRENCY the amount has been converted to the statement's currency. Under CURRENCY it has not.
      currency: (t.ORIGCURRENCY === undefined && value('CURSYM')) || value('CURDEF'),
    })
  })
  await addTransactions(entries, tally, unsigned ? {} : { sign: 'received' })
}

/** The values of each transaction, with CURDEF and ACCTID of its statement. @param {AsyncIterable<string>} texts */
async function transactionsOf(texts) {
  /** @type {Record<string, string>[]} */
  const transactions = []
  /** @type {Record<string, string>} */
  let statement = {}
  let into = statement, name = '', pending = 0, ended = false
  for await (const tokens of tokensOf(texts)) {
    for (const token of tokens) {
      if (token.text !== undefined) {
        if (name) into[name] = (into[name] + token.text).slice(0, maxValue)
        continue
      }
      const open = token.open?.toUpperCase() ?? '', close = token.close?.toUpperCase() ?? ''
      if (open === 'OFX' || close === 'OFX') ended = close === 'OFX'
      if (open.endsWith('STMTRS')) into = statement = {}
      if (open === 'STMTTRN' && transactions.push(into = { ...statement }) > limits.rows) throw refusal('too_many_rows')
      if (open === 'STMTTRNP' && ++pending > limits.rows) throw refusal('too_many_rows')
      if (close === 'STMTTRN' || close === 'BANKTRANLIST') into = statement
      name = (into === statement ? open === 'CURDEF' || open === 'ACCTID' : members.has(open)) ? open : ''
      if (name) into[name] = ''
    }
  }
  if (!ended) throw refusal('damaged')
  return { transactions, pending }
}
