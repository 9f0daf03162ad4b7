#!/usr/bin/env node
// The wallet's import as a command. It writes a folder for each shape, which "dcann vault put" takes.
import { openAsBlob } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { readCurrency } from '../import/amounts.js'
import { merge, readExport } from '../import/index.js'
import { Known, neededFor } from '../import/known.js'
import { digest } from '../import/tally.js'
import { oneLine } from '../import/words.js'
import { fileName, formatRecords, parseName, parseRecords, shapes } from '../shapes.js'

/** @import { Answers, Columns, Doubt, LeftOutReason, Note, Part, Questions, UnreadReason } from '../import/index.js' */

const roles = ['date', 'valueDate', 'amount', 'debit', 'credit', 'direction', 'currency', 'name', 'payer', 'text', 'status', 'fee']

const usage = `dcann-import FILE… [--out FOLDER] [flags]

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
  --answer ID=CHOICE      settles a doubt about a bank's file, as its warning spells it; may be repeated
  --allow-doubles         also write transactions that look like others in FOLDER or in another FILE
  --take-back CODE        delete from FOLDER the earlier transactions that a warning has listed with this code

Exit code: 0 done; 1 some rows were not read, or writing failed; 2 a file is refused, a question is open,
or transactions may be doubles.`

/** @type {Record<LeftOutReason, string>} */
const leftOutWords = {
  pending: 'pending', cancelled: 'cancelled', no_transaction: 'titles, balances or totals',
  private_session: 'in private sessions', podcast: 'podcasts or audiobooks', trailer: 'trailers',
  other_profile: 'of other profiles', duplicate: 'also in another file', free: 'with neither a quantity nor a price',
}

/** @type {Record<UnreadReason, string>} */
const unreadWords = {
  date: 'cannot read the date', amount: 'cannot read the amount', currency: 'unknown currency', name: 'it has no name',
  direction: 'cannot tell whether money leaves or arrives', quantity: 'cannot read the quantity',
  duration: 'cannot read the duration', columns: 'it has more columns than the header', syntax: 'it is no JSON object',
}

/** @type {Record<Doubt['kind'], (text: string, doubt: Doubt) => string>} */
const doubtWords = {
  status: (text) => `Does the status "${text}" mean that a payment is booked?`,
  direction: (text) => `Does "${text}" mark money that you spent or received?`,
  column: (text) => `The column "${text}" also holds money. Is it a fee on top of the amount, or the amount in your account?`,
  row: (text) => `Is the row "${text}" a payment, or a balance?`,
  currency: (text, { currency }) => `Is ${currency} the currency of the amount in the row "${text}"? It may be only the shop's.`,
  undated: (text) => `The row "${text}" has no booking date. Is it booked?`,
  table: () => 'Another table begins. Is an amount without a minus sign there money that you received or spent?',
  balance: () => 'The balance differs from the amounts, however they are read. Rows may be missing, or read wrongly. ' +
    'To ignore the difference keeps every row.',
}

/** @type {Record<Note['kind'], (where: string, note: Note) => string>} */
const noteWords = {
  sign: () => 'guessed: a minus marks money that you spent, since most amounts have one. If not, add --sign spent',
  card: () => "WARNING: this may be a card's statement, whose sign is guessed. If in and out are swapped, add --sign spent",
  minus: (where) => `guessed: a credit with a minus, as in ${where}, is money that you received`,
  types: () => 'guessed: no amount has a minus, so the type of each transaction gives its direction. ' +
    'If all of them are money that you received, add --sign received',
  encoding: (_, { file, text }) => `WARNING: ${file}: its encoding is unknown or damaged, so letters may be wrong, as in "${text}". ` +
    'Download or save it as UTF-8',
  sheets: (where) => `WARNING: ${where}: an earlier sheet has an equal payment, and both count. ` +
    'If a sheet only repeats others, import the workbook without it',
  name: (where, { text }) => `${where}: every row names "${text}". That is taken for the other party, but may be your own name`,
  currency: (where, { text }) => `WARNING: ${where}: the file names the currency ${text}, which is kept. ` +
    '--currency is only for rows that name none. If a column has the currency of the shop, give --columns without it',
  gap: (where) => `WARNING: ${where}: the balance differs here, and agrees elsewhere. Rows may be missing`,
}

/** A mistake in the command line or in a file. */
class InputError extends Error {}

/** @param {Columns} [columns] */
const columnsFlag = (columns = {}) => Object.entries(columns).map(([role, i]) => `${role}=${i + 1}`).join(',')

/** @param {Questions} q @returns {Partial<Record<keyof Answers, string>>} */
const questionWords = (q) => ({
  columns: `Which columns have the date and the amount? Correct or confirm: --columns ${columnsFlag(q.answers.columns)}`,
  dateOrder: `In which order is the date ${q.date}? Add --date-order dmy, mdy or ymd`,
  decimal: `Which is the decimal mark, as in ${q.amount}? Add --decimal . or --decimal ,`,
  sign: `Is an amount without a sign money that you received or spent? Add --sign received or --sign spent`,
  currency: 'In which currency are the amounts? Add --currency CODE',
  profile: `Which profile is yours: ${q.profiles?.join(', ')}? Add --profile NAME`,
  settled: 'Answer each QUESTION above with --answer',
})

/** @param {Record<string, string | undefined>} flags @param {string[]} choices @returns {Answers} */
function answersOf({ columns, 'date-order': dateOrder, decimal, sign, currency, profile, account }, choices) {
  /** @param {string} flag @param {string | undefined} value @param {string[]} allowed @returns {any} */
  const oneOf = (flag, value, allowed) => {
    if (value === undefined || allowed.includes(value)) return value
    throw new InputError(`--${flag} has "${value}": expected ${allowed.join(' or ')}`)
  }
  if (currency !== undefined && !readCurrency(currency))
    throw new InputError(`--currency is "${currency}": expected a code such as EUR`)
  if (account !== undefined && !/[a-z0-9]/i.test(account)) throw new InputError('--account needs a Latin letter or a digit')
  return {
    currency, profile, account, dateOrder: oneOf('date-order', dateOrder, ['dmy', 'mdy', 'ymd']),
    decimal: oneOf('decimal', decimal, ['.', ',']), sign: oneOf('sign', sign, ['received', 'spent']),
    settled: Object.fromEntries(choices.map((pair) => {
      if (!/^[^=]+=[^=]+$/.test(pair)) throw new InputError(`--answer is "${pair}": expected ID=CHOICE`)
      return pair.split('=')
    })),
    columns: columns === undefined ? undefined : Object.fromEntries(columns.split(',').map((pair) => {
      const [role, n] = pair.trim().split('=')
      if (!/^[1-9]\d*$/.test(n)) throw new InputError(`--columns has "${pair}": expected ROLE=N, such as date=1`)
      return [oneOf('columns', role, roles), Number(n) - 1]
    })),
  }
}

/** The open questions. No screen shows a doubtful guess of the columns, so that is one too. @param {Part} part */
const openOf = ({ questions }) =>
  [...new Set([.../** @type {const} */ (['columns']).filter(() => questions?.unsure), ...questions?.open ?? []])]

/** Prints a line that may have text from a file. @param {string} line */
const say = (line, indent = '  ') => console.log(indent + oneLine(line, 2000))

/** @param {Record<string, any>} record */
const inWords = ({ bookingDate, transactionAmount: { amount, currency }, ...r }) =>
  `${bookingDate} ${amount} ${currency} ${oneLine(r.creditorName ?? r.debtorName ?? r.remittanceInformationUnstructured, 60)}`

/** The sums, and all that makes them uncertain. @param {Part} part */
function reportMoney({ shape, sums, notes, unread, questions }) {
  for (const { currency, count, from, to, received, spent, largest, confirmed } of sums) {
    say(`${currency}: ${count} from ${from} to ${to}, money in ${received}, money out ${spent}, ` +
      (confirmed ? 'confirmed by the balance' : 'not confirmed by a balance'))
    for (const record of largest) say(inWords(record), '    among the largest payments: ')
  }
  for (const note of notes) say(noteWords[note.kind](`${note.file}:${note.row}`, note))
  for (const doubt of questions?.doubts ?? []) {
    const { id, kind, file, row, text, choices, firm, assumed, answer, count = 1 } = doubt
    const others = count > 1 ? `The answer holds for ${count} such rows. ` : ''
    if (answer) say(`answer: ${id}=${answer}`)
    else {
      say(`${firm ? 'QUESTION' : 'WARNING'}: ${file}:${row}: ${doubtWords[kind](text, doubt)} ${others}` +
        `${assumed ? `Assumed: ${assumed}. ` : ''}Add --answer ${id}=${choices.join(' or ')}`)
    }
  }
  if (unread.length > 0 && ['transaction', 'purchase'].includes(shape)) {
    const amounts = unread.slice(0, 20).map(({ row, amount }) => `${amount ?? 'an unknown amount'} in row ${row}`)
    say(`WARNING: the sums lack the rows that were not read: ${amounts.join('; ')}${unread.length > 20 ? '; and more' : ''}`)
  }
}

/** @param {Part} part @param {{alike?: number, near?: number, lacking?: Record<string, any>[]}} overlap */
function reportOverlap(part, { alike, near, lacking = [] } = {}) {
  if (alike) {
    say(`WARNING: ${alike} of the new transactions may count twice: others have their day and amount, ` +
      'perhaps with the sign reversed, or day and month swapped, or have their day and words')
  }
  if (near) say(`WARNING: ${near} of the new transactions may count twice: others have their amount on a day nearby`)
  if (lacking.length === 0) return
  say(`WARNING: this export covers the days of ${lacking.length} earlier transactions, and lacks them. If they were pending or ` +
    'read wrongly, as in a wrong currency, take them back. ' +
    'Keep them if the export is filtered, or of another account, which --account names')
  for (const record of lacking) say(`${fileOf(part, record)}: ${inWords(record)}`, '    ')
}

/** @param {Part} part @param {Record<string, any>} record */
const fileOf = ({ shape, source }, { bookingDate }) => fileName(shape, bookingDate.slice(0, 7), source)

/** This call with a code for --take-back, as a shell takes it. @param {string[]} args @param {string} code */
function takeBackCommand(args, code) {
  const others = args.filter((arg, i) => !/^--take-back(=|$)/.test(arg) && args[i - 1] !== '--take-back')
  const quoted = (/** @type {string} */ arg) => (/^[\w@%+=:,./-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`)
  const program = /\.js$/.test(process.argv[1]) ? ['node', process.argv[1]] : [process.argv[1]]
  return [...program, '--take-back', code, ...others].map(quoted).join(' ')
}

/** @param {Part} part */
function report(part) {
  const { kind, shape, files, count, months, leftOut, unread, questions } = part
  const names = [...months.keys()], open = openOf(part)
  const found = `${count} ${shape} ${count === 1 ? 'record' : 'records'}${count ? `, ${names[0]} to ${names.at(-1)}` : ''}`
  say(`${files.join(', ')} (${kind}): ${open.length ? 'needs answers' : found}`, '')
  const { columns = {}, ...answers } = questions?.answers ?? {}
  if (questions?.bank) say(`layout: ${questions.bank}`)
  questions?.header?.forEach((name, i) => {
    const role = Object.entries(columns).filter(([, column]) => column === i).map(([role]) => role).join(' and ')
    // Unused columns may have account numbers, which do not belong in a log.
    if (role || open.includes('columns')) say(`column ${i + 1}${name && ` "${name}"`}: ${role || 'not used'}`)
  })
  for (const [role, list = []] of Object.entries(questions?.words ?? {})) {
    const isChanged = list.some((i) => i !== columns[/** @type {keyof Columns} */ (role)])
    if (isChanged) say(`the records take their ${role} from column ${list.map((i) => i + 1).join(', or else ')}`)
  }
  for (const [name, answer] of Object.entries(answers)) say(`${name.replace('dateOrder', 'date-order')}: ${answer}`)
  reportMoney(part)
  for (const { reason, count } of leftOut) say(`left out: ${count} ${leftOutWords[reason]}`)
  for (const { file, row, reason, value } of unread) say(`${file}:${row}: ${unreadWords[reason]}${value && ` "${value}"`}`)
  if (questions) for (const question of open) say(`${questionWords(questions)[question]}`)
}

/** @typedef {Map<string, Set<string>>} Ids of records, by the name of their file */

/**
 * Counts for each part the new transactions that the folder or an earlier part may have under another id.
 * lacking has the folder's transactions that no part has, although one covers their day.
 * @param {Part[]} parts @param {string} [out] @param {Ids} [gone] count as deleted
 */
async function compare(parts, out, gone) {
  const known = new Known(), needed = neededFor(parts), shape = 'transaction', folder = join(out ?? '', shape)
  const names = out === undefined ? [] : await readdir(folder).catch((err) => (err.code === 'ENOENT' ? [] : Promise.reject(err)))
  const stored = new Set()
  for (const name of names) {
    const { month = '', source = '' } = parseName(`${shape}/${name}`) ?? {}, file = { shape, month, source }
    if (!needed(file)) continue
    const { records } = parseRecords(shape, await readFile(join(folder, name), 'utf8'), month)
    known.add(file, records.filter(({ id }) => !gone?.get(`${shape}/${name}`)?.has(id)))
    for (const record of records) stored.add(record)
  }
  const { counts } = known.compare(parts), transactions = parts.filter((part) => part.shape === shape)
  const wanted = new Set(transactions.flatMap(({ months }) => [...months.values()].flat().map(({ id }) => id)))
  /** @type {Ids} */
  const lacking = new Map()
  for (const [part, count] of counts) {
    count.lacking = count.lacking.filter((record) => stored.has(record) && !wanted.has(record.id))
    for (const record of count.lacking)
      lacking.set(fileOf(part, record), (lacking.get(fileOf(part, record)) ?? new Set()).add(record.id))
  }
  return { counts, lacking, doubles: [...counts.values()].some(({ alike }) => alike > 0) }
}

/** Names a list of records, so that --take-back deletes only what she has seen. @param {Ids} ids */
const codeOf = (ids) => Buffer.from(digest([...ids.values()].flatMap((some) => [...some]).sort().join()).slice(-4)).toString('hex')

/** Replaces a file in the folder. An interruption leaves it whole. @param {string} out @param {string} path @param {string} text */
async function replace(out, path, text) {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  const draft = join(out, `.import-${process.pid}`)
  try {
    await writeFile(draft, text, { mode: 0o600, flush: true })
    await rename(draft, path)
  } finally {
    await rm(draft, { force: true })
  }
}

/** Deletes the lines of these records. A file stays if it becomes empty, so that it can replace the vault's.
 * @param {Ids} gone @param {string} out */
async function takeBack(gone, out) {
  let total = 0
  for (const [name, ids] of gone) {
    const path = join(out, name), lines = (await readFile(path, 'utf8')).split(/(?<=\n)/)
    const kept = lines.filter((line) => !parseRecords('transaction', line).records.some(({ id }) => ids.has(id)))
    await replace(out, path, kept.join(''))
    total += lines.length - kept.length
  }
  const folder = join(out, 'transaction')
  say(`Took back ${total} from ${folder}. If your vault has them, replace its files: dcann vault put STRAND ${folder}`, '')
}

/**
 * Appends the new records. Every line that a file has stays.
 * @param {Part} part
 * @param {string} out
 */
async function store({ shape, source, months }, out) {
  let total = 0
  for (const [month, records] of months) {
    const path = join(out, fileName(shape, month, source))
    const text = await readFile(path, 'utf8').catch((err) => (err.code === 'ENOENT' ? '' : Promise.reject(err)))
    const existing = parseRecords(shape, text, month).records, { records: all, added } = merge(existing, records)
    if (added === 0) continue
    const lineEnd = text && !text.endsWith('\n') ? '\n' : ''
    await replace(out, path, text + lineEnd + formatRecords(all.slice(existing.length)))
    total += added
  }
  say(`added ${total} to ${join(out, shape)}`)
  const term = shapes[shape].class.split('#').at(-1)
  if (total > 0) say(`store them in a strand of the class ${term}: dcann vault put STRAND ${join(out, shape)}`)
}

/** @param {string} path */
async function open(path) {
  const info = await stat(path).catch((err) => Promise.reject(new InputError(err.message)))
  if (!info.isFile()) throw new InputError(`${path} is no file: name the files in it, or the ZIP`)
  return Object.assign(await openAsBlob(path), { name: path })
}

/** @param {string[]} args @returns {Promise<number>} the exit code */
async function run(args) {
  const names = ['out', 'account', 'columns', 'date-order', 'decimal', 'sign', 'currency', 'profile', 'take-back']
  if (args.includes('--help') || args.includes('-h')) return console.log(usage) ?? 0
  const parsed = parseArgs({ args, allowPositionals: true, options: { 'allow-doubles': { type: 'boolean' },
    answer: { type: 'string', multiple: true },
    ...Object.fromEntries(names.map((name) => [name, /** @type {const} */ ({ type: 'string' })])) } })
  const { positionals } = parsed, values = /** @type {Record<string, string | undefined>} */ (parsed.values)
  if (positionals.length === 0) throw new InputError('name at least one file; --help says more')
  const answers = answersOf(values, /** @type {string[]} */ (parsed.values.answer ?? []))
  const files = await Promise.all(positionals.map(open))
  const { parts, ignored } = await readExport(files, { answers: new Proxy({}, { get: () => answers }) })
  const waiting = parts.some((part) => openOf(part).length > 0)
  const { out, 'take-back': code } = values, before = await compare(parts, out), { lacking } = before
  const takesBack = lacking.size > 0 && code === codeOf(lacking), offers = lacking.size > 0 && !takesBack && !waiting
  const { counts, doubles } = takesBack ? await compare(parts, out, lacking) : before
  const obstacle = waiting ? 'answer the questions'
    : offers && code !== undefined ? 'the code of --take-back is that of another list'
      : doubles && !parsed.values['allow-doubles'] &&
        `${offers ? 'take the earlier transactions back, ' : ''}correct the flags, or add --allow-doubles`
  for (const part of parts) {
    report(part)
    reportOverlap(part, counts.get(part))
    if (out !== undefined && !obstacle) await store(part, out)
  }
  if (takesBack && out !== undefined && !obstacle) await takeBack(lacking, out)
  // The line is printed as it is, since it has only her own arguments.
  if (offers) console.log(`To delete the listed transactions and keep this export's, run:\n  ${takeBackCommand(args, codeOf(lacking))}`)
  if (ignored.length > 0) say(`Other files, which were not imported: ${ignored.length}`, '')
  for (const name of ignored.slice(0, 10)) say(name)
  if (obstacle || out === undefined) say(`Nothing was written: ${obstacle || 'add --out FOLDER'}.`, '')
  return obstacle ? 2 : Number(parts.some(({ unread }) => unread.length > 0))
}

process.exitCode = await run(process.argv.slice(2)).catch((err) => {
  console.error(oneLine(`dcann-import: ${err.file ? `${err.file}: ` : ''}${err.message}`, 2000))
  return err instanceof InputError || err.name === 'Refusal' || String(err.code).startsWith('ERR_PARSE_ARGS') ? 2 : 1
})
