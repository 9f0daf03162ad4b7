// The command line of dcann-import: its help, and how its flags become answers to the importers' questions.
import { parseArgs } from 'node:util'
import { readCurrency } from '../amounts.js'

/** @import { Answers, Columns } from '../index.js' */

/** What a column of a bank's table can hold. */
const roles = [
  'date',
  'valueDate',
  'amount',
  'debit',
  'credit',
  'direction',
  'currency',
  'name',
  'payer',
  'text',
  'status',
  'fee',
]

export const usage = `dcann-import FILE… [--out FOLDER] [flags]

Turns bank files (CSV, XLSX, OFX, CAMT.052, CAMT.053) and the exports of Amazon, Spotify and
Netflix, loose or in their ZIP, into records. Without --out it only shows what it finds.
Records that FOLDER has already are kept, and not added twice.

Flags:
  --out FOLDER            write FOLDER/SHAPE/MONTH.SOURCE.ndjson
  --account NAME          your name for a bank account; give each account its own
  --columns ROLE=N,…      all columns of a bank's table, counted from 1, such as date=1,amount=3,text=2
                          roles: ${roles.join(' ')}
  --date-order ORDER      dmy, mdy or ymd
  --decimal MARK          . or ,
  --sign MEANING          received or spent: what an amount without a sign is
  --currency CODE         such as EUR, for rows that name none
  --profile NAME          yours, in a Netflix household
  --answer ID=CHOICE      answers a question about a bank's file, as the question spells it; may be repeated
  --allow-doubles         also write transactions that look like others in FOLDER or in another FILE
  --take-back CODE        delete from FOLDER the earlier transactions that a warning has listed with this code

Exit code: 0 done; 1 some rows were not read, or writing failed; 2 a file is refused, a question is open,
or transactions may be doubles.`

/** A mistake in the command line or in a file. */
export class InputError extends Error {}

const options = /** @type {const} */ ({
  out: { type: 'string' },
  account: { type: 'string' },
  columns: { type: 'string' },
  'date-order': { type: 'string' },
  decimal: { type: 'string' },
  sign: { type: 'string' },
  currency: { type: 'string' },
  profile: { type: 'string' },
  answer: { type: 'string', multiple: true },
  'allow-doubles': { type: 'boolean' },
  'take-back': { type: 'string' },
})

/** @param {string[]} args */
export function parseCommandLine(args) {
  const { positionals: paths, values } = parseArgs({ args, allowPositionals: true, options })
  if (paths.length === 0) throw new InputError('name at least one file; --help says more')

  const { currency, profile, account } = values
  if (currency !== undefined && !readCurrency(currency)) {
    throw new InputError(`--currency is "${currency}": expected a code such as EUR`)
  }
  if (account !== undefined && !/[a-z0-9]/i.test(account)) {
    throw new InputError('--account needs a Latin letter or a digit')
  }

  /** @type {Answers} */
  const answers = {
    currency,
    profile,
    account,
    dateOrder: oneOf('date-order', values['date-order'], ['dmy', 'mdy', 'ymd']),
    decimal: oneOf('decimal', values.decimal, ['.', ',']),
    sign: oneOf('sign', values.sign, ['received', 'spent']),
    settled: parseChoices(values.answer ?? []),
    columns: values.columns === undefined ? undefined : parseColumns(values.columns),
  }
  return { paths, answers, out: values.out, takeBackCode: values['take-back'], allowDoubles: values['allow-doubles'] }
}

/**
 * Returns the value of a flag, if it is absent or allowed.
 * @param {string} flag
 * @param {string | undefined} value
 * @param {string[]} allowed
 * @returns {any}
 */
function oneOf(flag, value, allowed) {
  if (value === undefined || allowed.includes(value)) return value
  throw new InputError(`--${flag} has "${value}": expected ${allowed.join(' or ')}`)
}

/** @param {string[]} pairs the values of --answer */
function parseChoices(pairs) {
  const entries = pairs.map((pair) => {
    if (!/^[^=]+=[^=]+$/.test(pair)) throw new InputError(`--answer is "${pair}": expected ID=CHOICE`)
    return pair.split('=')
  })
  return Object.fromEntries(entries)
}

/**
 * The flag counts columns from 1, and the result from 0.
 * @param {string} text such as date=1,amount=3
 * @returns {Columns}
 */
function parseColumns(text) {
  const entries = text.split(',').map((pair) => {
    const [role, n] = pair.trim().split('=')
    if (!/^[1-9]\d*$/.test(n)) throw new InputError(`--columns has "${pair}": expected ROLE=N, such as date=1`)
    return [oneOf('columns', role, roles), Number(n) - 1]
  })
  return Object.fromEntries(entries)
}

/**
 * The inverse of parseColumns.
 * @param {Columns} [columns]
 */
export function formatColumns(columns = {}) {
  const pairs = Object.entries(columns).map(([role, index]) => `${role}=${index + 1}`)
  return pairs.join(',')
}

/**
 * The shell command that repeats this run with a code for --take-back.
 * @param {string[]} args
 * @param {string} code
 */
export function takeBackCommand(args, code) {
  const otherArgs = args.filter((arg, i) => !/^--take-back(=|$)/.test(arg) && args[i - 1] !== '--take-back')
  const script = process.argv[1]
  const program = script.endsWith('.js') ? ['node', script] : [script]
  return [...program, '--take-back', code, ...otherArgs].map(quoteForShell).join(' ')
}

/** @param {string} arg */
function quoteForShell(arg) {
  if (/^[\w@%+=:,./-]+$/.test(arg)) return arg
  return `'${arg.replaceAll("'", "'\\''")}'`
}
