// CAMT.053, the account statement of ISO 20022, in all its versions.
import { readDirection, splitAmount } from './amounts.js'
import { addTransactions } from './bank.js'
import { tokensOf } from './markup.js'
import { limits, refusal } from './refusals.js'

/** @import { Entry } from './bank.js' */
/** @import { Reader } from './index.js' */
/** @import { Tally } from './tally.js' */

const details = 'NtryDtls/TxDtls'

/** The paths below Ntry that are read, and the name under which each is kept. */
const paths = new Map(Object.entries({
  Amt: 'amount', CdtDbtInd: 'direction', RvslInd: 'reversal', Sts: 'status', 'Sts/Cd': 'status', AcctSvcrRef: 'reference',
  'BookgDt/Dt': 'date', 'BookgDt/DtTm': 'date', 'ValDt/Dt': 'valueDate', 'ValDt/DtTm': 'valueDate', AddtlNtryInf: 'note',
  [`${details}/RltdPties/Cdtr/Nm`]: 'creditor', [`${details}/RltdPties/Cdtr/Pty/Nm`]: 'creditor',
  [`${details}/RltdPties/Dbtr/Nm`]: 'debtor', [`${details}/RltdPties/Dbtr/Pty/Nm`]: 'debtor', [`${details}/RmtInf/Ustrd`]: 'text',
}))

/** @param {string} head @returns {Reader | undefined} */
export const camt = (head) =>
  (/^\s*</.test(head) && /[<:]BkToCstmrStmt[\s>]/.test(head) ? { kind: 'camt', key: 'camt', read } : undefined)

/** @param {AsyncIterable<string>} texts @param {Tally} tally */
async function read(texts, tally) {
  /** @type {Entry[]} */
  const entries = []
  let row = 0
  await eachEntry(texts, (values) => {
    if (++row > limits.rows) throw refusal('too_many_rows')
    /** The value, unless the payments of a batch differ in it. @param {string} name */
    const one = (name) => (new Set(values[name]).size === 1 ? values[name][0] : '')
    if (one('status') && one('status') !== 'BOOK') return tally.leave('pending')
    const amount = splitAmount(one('amount')), direction = readDirection(one('direction'))
    if (!direction) return tally.fail(row, 'direction', one('direction'))
    // A reversal names the parties of the payment that it takes back.
    const [payee, payer] = /^(true|1)$/.test(one('reversal')) ? ['debtor', 'creditor'] : ['creditor', 'debtor']
    entries.push({
      row, date: one('date').slice(0, 10), valueDate: one('valueDate').slice(0, 10), written: one('amount'),
      amount: amount && { ...amount, direction }, currency: one('currency'), payee: one(payee), payer: one(payer),
      text: values.text?.join(' ') ?? one('note'), account: one('account'), reference: one('reference'),
    })
  })
  if (row === 0) throw refusal('no_transactions')
  await addTransactions(entries, tally, { decimal: '.' })
}

/**
 * Calls visit with the values of each Ntry.
 * @param {AsyncIterable<string>} texts
 * @param {(values: Record<string, string[]>) => void} visit
 */
async function eachEntry(texts, visit) {
  /** @type {{name: string, path: string}[]} the open elements; a path begins below the last Stmt or Ntry */
  const stack = []
  /** @type {Record<string, string[]> | undefined} */
  let values
  let account = '', text = ''
  for await (const tokens of tokensOf(texts)) {
    for (const token of tokens) {
      if (token.text !== undefined) {
        if ((text += token.text).length > limits.length) throw refusal('too_long')
        continue
      }
      const name = token.open ?? token.close, local = name.slice(name.indexOf(':') + 1, 100)
      if (token.open !== undefined) {
        const above = stack.at(-1)?.path, path = local === 'Stmt' || local === 'Ntry' ? '' : above ? `${above}/${local}` : local
        if (stack.push({ name, path }) > limits.depth) throw refusal('too_deep')
        if (local === 'Ntry') values = { account: [account] }
        if (values && path === 'Amt') values.currency = [token.attributes.Ccy ?? '']
      } else {
        const element = stack.pop()
        if (element?.name !== name) throw refusal('damaged')
        const member = paths.get(element.path)
        if (values && member && text.trim()) (values[member] ??= []).push(text.trim())
        if (element.path === 'Acct/Id/IBAN' || element.path === 'Acct/Id/Othr/Id') account = text.trim()
        if (values && local === 'Ntry') {
          visit(values)
          values = undefined
        }
      }
      text = ''
    }
  }
  if (stack.length > 0) throw refusal('damaged')
}
