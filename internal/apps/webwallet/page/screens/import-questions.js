// Asks how to read an export file: its columns, date format and so on. Each answer re-reads the file, so its effect
// shows at once.
import { Problem } from '../model/problem.js'
import { form } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { collapsible, field, note, notice, page, section, select, stack } from '../ui/parts.js'
import { locale, t } from '../ui/text.js'
import { dotted, labelOf, listOf } from '../ui/words.js'
import { doubtedRow, sums } from './import-money.js'
import { sample, startOver } from './import-preview.js'

/** @import { Answers, Columns, Doubt, Part, Questions } from '../../../../../registry/client/js/import/index.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { Flow, Found } from './import.js' */

/** @typedef {(changes: Answers) => void} Change */

/**
 * What a column of a bank's CSV file can hold.
 * @type {(keyof Columns)[]}
 */
const roles = ['date', 'amount', 'debit', 'credit', 'direction', 'name', 'payer', 'text', 'currency', 'valueDate', 'status', 'fee']

/**
 * The unanswered questions. For a card statement the sign of amounts is asked, although the importer has a guess.
 * @param {Part} part
 * @returns {string[]}
 */
function openOf({ questions, notes }) {
const open = questions?.open ?? []
const isCardStatement = notes.some(({ kind }) => kind === 'card')
return isCardStatement ? [...open, 'sign'] : open
}

/**
 * Whether the holder must answer something before the part can be stored.
 * @param {Part} part
 */
export function isOpen(part) {
const doubts = part.questions?.doubts ?? []
return openOf(part).length > 0 || doubts.some(({ answer, optional }) => !answer && !optional)
}

/**
 * @param {Flow} flow
 * @param {Found} found
 */
export function questionScreen(flow, found) {
  const body = stack()
  const failure = h('div', { role: 'alert', hidden: true })
  let reading = new AbortController()
let lastRead = Promise.resolve(true) // resolves to whether `found` reflects the latest answers

  /**
   * @param {string} key
   * @param {Answers} changes
   */
  const change = (key, changes) => {
    const all = { ...flow.remembered[key]?.settled, ...flow.answers[key]?.settled, ...changes.settled }
    flow.answers[key] = { ...flow.answers[key], ...changes, settled: all }
    body.parentElement?.querySelector('.error')?.remove()

    reading.abort()
reading = new AbortController()
lastRead = reread(AbortSignal.any([flow.signal, reading.signal]))
}
/** @param {AbortSignal} signal */
async function reread(signal) {
let latest
try {
latest = await flow.read(signal)
} catch (error) {
      if (signal.aborted) return false
      replace(failure, notice('danger', explain(error)))
failure.hidden = false
return false
}
      if (signal.aborted) return false

found = latest
draw()
failure.hidden = true
return true
}
/** Redraws the questions, and keeps the focus and what is expanded. */
  const draw = () => {
    const focused = document.activeElement?.id
    const opened = [...body.querySelectorAll('details')].map((details) => details.open)

const sections = found.parts.map((part, i) => {
      const { questions } = part
if (!questions) return undefined
const fields = controls(part, questions, `import-${i}`, (changes) => change(questions.key, changes))
return section(listOf(part.files), fields, result(part, questions))
})
replace(body, sections)

for (const [i, details] of body.querySelectorAll('details').entries()) details.open = opened[i]
    if (focused) document.getElementById(focused)?.focus({ preventScroll: true })
  }
  /**
   * @param {FormData} _
   * @param {Say} say
   */
const submit = async (_, say) => {
const isCurrent = await lastRead
if (!isCurrent) return
    if (found.parts.some(isOpen)) throw new Problem('error.import.open')
    await flow.preview(found, flow.signal, say)
  }
draw()
  return page({ title: t('import.ask'), lead: t('import.ask.lead') },
    form({ text: t('continue'), beside: [startOver()] }, submit, body, failure))
}

/**
 * @param {Part} part
 * @param {Questions} questions
 * @param {string} prefix
 * @param {Change} change
 */
function controls(part, questions, prefix, change) {
const { answers, profiles = [], doubts = [], date, amount } = questions
const open = openOf(part)
/**
 * The field for a question, if it is open or has been answered.
 * @param {Exclude<keyof Answers, 'columns' | 'settled'>} name
 * @param {() => { value: string, label: string }[]} makeOptions
 * @param {string} [example]
 */
function question(name, makeOptions, example) {
const isUnanswered = open.includes(name)
if (!isUnanswered && answers[name] === undefined) return undefined

const options = makeOptions()
if (isUnanswered) options.unshift({ value: '', label: t('form.choose') })
const input = select(options, { id: `${prefix}-${name}`, value: isUnanswered ? '' : answers[name],
        onchange: ({ target }) => change({ [name]: target.value || undefined }),
})
return field({ label: t(`import.q.${name}`), hint: example && t('import.q.example', { example }) }, input)
}
/**
 * @param {string} name
 * @param {string[]} choices
 */
const translated = (name, choices) => choices.map((value) => ({ value, label: t(`import.q.${name}.${value}`) }))
const decimalOptions = () => [{ value: '.', label: '1,234.56' }, { value: ',', label: '1.234,56' }]
const isNegative = /[-−–(]/.test(amount ?? '')
  return [
    columns(questions, prefix, change),
    question('profile', () => profiles.map((value) => ({ value, label: value }))),
question('dateOrder', () => translated('dateOrder', ['dmy', 'mdy', 'ymd']), date), question('decimal', decimalOptions, amount),
question('sign', () => translated('sign', ['received', 'spent']), isNegative ? undefined : amount),
    question('currency', () => currencies(answers.currency)),
    doubts.map((doubt, i) => doubtField(doubt, `${prefix}-doubt-${i}`, change)),
    part.shape === 'transaction' && field({ label: t('import.q.account'), hint: t('import.q.account.hint') }, h('input', {
      id: `${prefix}-account`, value: answers.account, maxlength: 24, autocomplete: 'off',
      onchange: ({ target }) => change({ account: labelOf(target.value) || undefined }),
    })),
  ]
}

/**
 * Asks what to do with a row that the importer is unsure about.
 * @param {Doubt} doubt
 * @param {string} id of the control
 * @param {Change} change
 */
function doubtField(doubt, id, change) {
  const { kind, text, currency, choices, optional, assumed, answer } = doubt
  const options = choices.map((value) => ({ value, label: t(`import.choice.${value}`, { currency }) }))
  if (!optional) options.unshift({ value: '', label: t('form.choose') })

  const value = answer ?? (optional ? assumed : '')
  return field({ label: t(`import.doubt.${kind}`, { text, currency }), hint: doubtedRow(doubt) },
    select(options, { id, value, onchange: ({ target }) => change({ settled: { [doubt.id]: target.value } }) }))
}

/** @param {string} [chosen] */
function currencies(chosen) {
  const names = new Intl.DisplayNames(locale(), { type: 'currency' })
const codes = new Set(Intl.supportedValuesOf('currency'))
if (chosen) codes.add(chosen)
return [...codes].sort()
    .map((value) => ({ value, label: dotted(value, names.of(value)) }))
}

/**
 * Which column of a bank's CSV holds what. Roles that the file seems to lack are folded away.
 * @param {Questions} questions
 * @param {string} prefix
 * @param {Change} change
 */
function columns(questions, prefix, change) { 
const { header, rows = [], words = {}, open } = questions
const chosen = questions.answers.columns ?? {}
  if (!header) return undefined
  /** @param {number} at */
const values = (at) => rows.map((row) => row[at]?.trim().slice(0, 40)).filter(Boolean).slice(0, 3)
  /** @param {number} at */
const nameOf = (at) => header[at].slice(0, 40) || t('import.column.number', { at: at + 1 })
  const options = [{ value: '', label: t('import.column.none') }, ...header.map((_, at) =>
    ({ value: String(at), label: dotted(nameOf(at), values(at)[0]) }))]
  /** @param {keyof Columns} role */
const control = (role) => {
    const at = chosen[role]
// A text can be joined from several columns. The hint names the others.
    const others = (words[/** @type {keyof typeof words} */ (role)] ?? []).filter((column) => column !== at)
    const hint = dotted(...values(at ?? -1), ...others.map((column) => t('import.column.also', { name: nameOf(column) })))
    return field({ label: t(`import.column.${role}`), hint: hint || undefined },
select(options, { id: `${prefix}-column-${role}`, value: String(at ?? ''), onchange: ({ target }) => change({ columns: withColumn(chosen, role, target.value) }) }))
  }
  const split = chosen.debit !== undefined || chosen.credit !== undefined
  const usual = ['date', 'name', 'text', ...(split ? ['debit', 'credit'] : ['amount'])]
  const shown = roles.filter((role) => usual.includes(role) || chosen[role] !== undefined || (role === 'payer' && words.payer))
  return [
    open.includes('columns') && notice('warning', t('import.column.missing')),
    shown.map(control),
    collapsible(t('import.column.more'),
      stack(roles.filter((role) => !shown.includes(role)).map(control))),
  ]
}

/**
 * Assigns a column to a role.
 * @param {Columns} chosen
 * @param {keyof Columns} role
 * @param {string} value the column's index, or '' for none
 * @returns {Columns}
 */
function withColumn(chosen, role, value) {
      const next = { ...chosen, [role]: value ? Number(value) : undefined }
      // A file has one column of amounts, or one for each direction.
if (value && role === 'amount') {
next.debit = undefined
next.credit = undefined
}
      if (value && ['debit', 'credit'].includes(role)) next.amount = undefined
return JSON.parse(JSON.stringify(next)) // drops the undefined members
}

/**
 * The holder's first rows as the present answers read them.
 * @param {Part} part
 * @param {Questions} questions
 */
function result(part, { open }) {
  return [
  h('h3', null, t('import.result')),
  h('div', { role: 'status', class: 'stack' },
    open.length > 0 ? note(t('import.result.open')) : [sample(part), sums(part)],
    part.unread.length > 0 && notice('warning', t('import.unread', { count: part.unread.length }))),
]
}
