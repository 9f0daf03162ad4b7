// What dcann-import prints about each part of an export (one account or service): its records, sums, warnings and
// open questions.
//
// A doubt is a question to the holder about what the file leaves open.
import { oneLine } from '../words.js'
import { formatColumns } from './flags.js'
import { fileOf } from './folder.js'

/** @import { Answers, Columns, Doubt, LeftOutReason, Note, Part, Questions, UnreadReason } from '../index.js' */

/** @type {Record<LeftOutReason, string>} */
const leftOutMessages = {
  pending: 'pending',
  cancelled: 'cancelled',
  no_transaction: 'titles, balances or totals',
  private_session: 'in private sessions',
  podcast: 'podcasts or audiobooks',
  trailer: 'trailers',
  other_profile: 'of other profiles',
  duplicate: 'also in another file',
  free: 'with neither a quantity nor a price',
}

/** @type {Record<UnreadReason, string>} */
const unreadMessages = {
  date: 'cannot read the date',
  amount: 'cannot read the amount',
  currency: 'unknown currency',
  name: 'it has no name',
  direction: 'cannot tell whether money leaves or arrives',
  quantity: 'cannot read the quantity',
  duration: 'cannot read the duration',
  columns: 'it has more columns than the header',
  syntax: 'it is no JSON object',
}

/** @type {Record<Doubt['kind'], (text: string, doubt: Doubt) => string>} */
const doubtMessages = {
  status: (text) => `Does the status "${text}" mean that a payment is booked?`,
  direction: (text) => `Does "${text}" mark money that you spent or received?`,
  column: (text) =>
    `The column "${text}" also holds money. Is it a fee on top of the amount, or the amount in your account?`,
  row: (text) => `Is the row "${text}" a payment, or a balance?`,
  currency: (text, { currency }) =>
    `Is ${currency} the currency of the amount in the row "${text}"? It may be only the shop's.`,
  undated: (text) => `The row "${text}" has no booking date. Is it booked?`,
  unit: (text) => `No amount has decimals, as in "${text}". Are they whole amounts, or cents?`,
  conversion: (text, { currency }) =>
    `The row "${text}" also has its amount converted to ${currency}. Which is the amount in your account?`,
  minus: (text) => `The credit "${text}" has a minus sign. Are such credits money that you received or spent?`,
  sheets: () => 'An earlier sheet has an equal payment. Are such rows of this sheet further payments, or repeats?',
  day: (text) =>
    `An earlier export has a payment like "${text}" on the one day that both share. ` +
    'Are such rows of this file further payments, or repeats?',
  encoding: (_, { choices, samples = [] }) => {
    const spellings = choices.map((choice, i) => `"${samples[i]}" (${choice})`)
    return `The file is not UTF-8. Which spelling is right: ${spellings.join(', ')}? If none is, save it as UTF-8.`
  },
  table: () => 'Another table begins. Is an amount without a minus sign there money that you received or spent?',
  balance: () =>
    'The balance differs from the amounts, however they are read. Rows may be missing, or read wrongly. ' +
    'To ignore the difference keeps every row.',
}

/** @type {Record<Note['kind'], (where: string, note: Note) => string>} */
const noteMessages = {
  types: () =>
    'no amount has a minus, so the type of each transaction gives its direction. ' +
    'If all of them are money that you received, add --sign received',
  guessed: (_, { file, text }) =>
    `${file} is not UTF-8, and was read as ${text}. If letters are wrong, download or save it as UTF-8`,
  encoding: (_, { file, text }) =>
    `WARNING: ${file}: its encoding is damaged, so letters may be wrong, as in "${text}". ` +
    'Download or save it as UTF-8',
  name: (where, { text }) =>
    `${where}: every row names "${text}". That is taken for the other party, but may be your own name`,
  currency: (where, { text }) =>
    `WARNING: ${where}: the file names the currency ${text}, which is kept. ` +
    '--currency is only for rows that name none. If a column has the currency of the shop, give --columns without it',
  gap: (where) => `WARNING: ${where}: the balance differs here, and agrees elsewhere. Rows may be missing`,
}

/**
 * @param {Questions} questions
 * @returns {Partial<Record<keyof Answers, string>>}
 */
const questionMessages = (questions) => ({
  columns: `Which columns have the date and the amount? Correct or confirm: --columns ${formatColumns(questions.answers.columns)}`,
  dateOrder: `In which order is the date ${questions.date}? Add --date-order dmy, mdy or ymd`,
  decimal: `Which is the decimal mark, as in ${questions.amount}? Add --decimal . or --decimal ,`,
  sign: `Is an amount without a sign money that you received or spent? Add --sign received or --sign spent`,
  currency: 'In which currency are the amounts? Add --currency CODE',
  profile: `Which profile is yours: ${questions.profiles?.join(', ')}? Add --profile NAME`,
  settled: 'Answer each QUESTION above with --answer',
})

const maxUnreadAmounts = 20
const maxPairs = 20

/**
 * The questions that the user must answer. The command has no preview, so uncertain columns are a question too.
 * @param {Part} part
 */
export function openQuestions({ questions }) {
  /** @type {Set<keyof Answers>} */
  const open = new Set()
  if (questions?.unsure) open.add('columns')
  for (const question of questions?.open ?? []) open.add(question)
  return [...open]
}

/**
 * Prints a line that may have untrusted text from a file.
 * @param {string} line
 */
export function printLine(line, indent = '  ') {
  console.log(indent + oneLine(line, 2000))
}

/** @param {Part} part */
export function reportPart(part) {
  const { kind, files, notes, leftOut, unread, questions } = part
  const open = openQuestions(part)
  const summary = open.length > 0 ? 'needs answers' : describeRecords(part)
  printLine(`${files.join(', ')} (${kind}): ${summary}`, '')

  if (questions) reportLayout(questions, open.includes('columns'))
  reportSums(part)
  for (const note of notes) printLine(noteMessages[note.kind](`${note.file}:${note.row}`, note))
  for (const doubt of questions?.doubts ?? []) printLine(describeDoubt(doubt))
  reportUnreadAmounts(part)

  for (const { reason, count } of leftOut) printLine(`left out: ${count} ${leftOutMessages[reason]}`)
  for (const { file, row, reason, value } of unread) {
    const quoted = value ? ` "${value}"` : ''
    printLine(`${file}:${row}: ${unreadMessages[reason]}${quoted}`)
  }

  if (questions) {
    for (const question of open) printLine(`${questionMessages(questions)[question]}`)
  }
}

/** @param {Part} part */
function describeRecords({ shape, count, months }) {
  const text = `${count} ${shape} ${count === 1 ? 'record' : 'records'}`
  if (count === 0) return text

  const names = [...months.keys()]
  return `${text}, ${names[0]} to ${names.at(-1)}`
}

/**
 * Prints how the file was read.
 * @param {Questions} questions
 * @param {boolean} allColumns whether to list unused columns too
 */
function reportLayout(questions, allColumns) {
  const { columns = {}, ...otherAnswers } = questions.answers
  if (questions.bank) printLine(`layout: ${questions.bank}`)

  questions.header?.forEach((name, index) => {
    const roles = Object.entries(columns)
      .filter(([, column]) => column === index)
      .map(([role]) => role)
    // Unused columns may have account numbers, which do not belong in a log.
    if (roles.length === 0 && !allColumns) return

    const quoted = name ? ` "${name}"` : ''
    printLine(`column ${index + 1}${quoted}: ${roles.join(' and ') || 'not used'}`)
  })

  for (const [role, indexes = []] of Object.entries(questions.words ?? {})) {
    const listedColumn = columns[/** @type {keyof Columns} */ (role)]
    if (indexes.every((index) => index === listedColumn)) continue

    const numbers = indexes.map((index) => index + 1)
    printLine(`the records take their ${role} from column ${numbers.join(', or else ')}`)
  }

  for (const [name, answer] of Object.entries(otherAnswers)) {
    printLine(`${name.replace('dateOrder', 'date-order')}: ${answer}`)
  }
}

/** @param {Record<string, any>} record */
function describeTransaction(record) {
  const { amount, currency } = record.transactionAmount
  const label = record.creditorName ?? record.debtorName ?? record.remittanceInformationUnstructured
  return `${record.bookingDate} ${amount} ${currency} ${oneLine(label, 60)}`
}

/** @param {Part} part */
function reportSums({ sums }) {
  for (const { currency, count, from, to, received, spent, largest, confirmed } of sums) {
    const status = confirmed ? 'confirmed by the balance' : 'not confirmed by a balance'
    printLine(`${currency}: ${count} from ${from} to ${to}, money in ${received}, money out ${spent}, ${status}`)
    for (const record of largest) printLine(describeTransaction(record), '    among the largest payments: ')
  }
}

/** @param {Doubt} doubt */
function describeDoubt(doubt) {
  const { id, kind, file, row, text, choices, answer, count = 1 } = doubt
  if (answer) return `answer: ${id}=${answer}`

  const sentences = [doubtMessages[kind](text, doubt)]
  if (count > 1) sentences.push(`The answer holds for ${count} such rows.`)
  sentences.push(`Add --answer ${id}=${choices.join(' or ')}`)
  return `QUESTION: ${file}:${row}: ${sentences.join(' ')}`
}

/** @param {Part} part */
function reportUnreadAmounts({ shape, unread }) {
  const hasMoney = shape === 'transaction' || shape === 'purchase'
  if (!hasMoney || unread.length === 0) return

  const amounts = unread
    .slice(0, maxUnreadAmounts)
    .map(({ row, amount }) => `${amount ?? 'an unknown amount'} in row ${row}`)
  if (unread.length > maxUnreadAmounts) amounts.push('and more')
  printLine(`WARNING: the sums lack the rows that were not read: ${amounts.join('; ')}`)
}

/**
 * Warns of possible duplicates, and of stored transactions that the part lacks.
 * @param {Part} part
 * @param {Partial<import('../known.js').Counts>} overlap
 */
export function reportOverlap(part, { alike, near, pairs = [], lacking = [] } = {}) {
  if (alike) {
    printLine(
      `WARNING: ${alike} of the new transactions may count twice: others have their day and amount, ` +
        'perhaps with the sign reversed, or day and month swapped, or have their day and words',
    )
  }
  if (near) {
    printLine(
      `WARNING: ${near} of the new transactions may count twice: others have their amount on a day nearby, ` +
        'or with day and month swapped',
    )
  }
  for (const [record, other] of pairs.slice(0, maxPairs)) {
    printLine(`${describeTransaction(record)} is like ${describeTransaction(other)}`, '    ')
  }
  if (pairs.length > maxPairs) printLine(`and ${pairs.length - maxPairs} more`, '    ')

  if (lacking.length === 0) return
  printLine(
    `WARNING: this export covers the days of ${lacking.length} earlier transactions, and lacks them. If they were pending or ` +
      'read wrongly, as in a wrong currency, take them back. ' +
      'Keep them if the export is filtered, or of another account, which --account names',
  )
  for (const record of lacking) printLine(`${fileOf(part, record)}: ${describeTransaction(record)}`, '    ')
}
