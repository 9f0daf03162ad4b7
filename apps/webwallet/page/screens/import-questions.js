// Asks how to read an export file: its columns, date format and so on. Each answer re-reads the file, so its effect
// shows at once.
// A part is the records of one type from one source. A doubt is a row that the importer is unsure about. The member
// `settled` of the answers has the holder's choice for each doubt.
import { Problem } from '../model/problem.js'
import { form } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { collapsible, field, note, notice, page, section, select, stack } from '../ui/parts.js'
import { locale, t } from '../ui/text.js'
import { joinWithDots, listOf, slugOf } from '../ui/words.js'
import { currencyTotals, doubtLocation } from './import-money.js'
import { sampleRecords, startOverButton } from './import-preview.js'

/** @import { Answers, Columns, Doubt, Part, Questions } from '../../../importer/index.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Child } from '../ui/dom.js' */
/** @import { Flow, Found } from './import.js' */

/** @typedef {(changes: Answers) => void} OnChange */
/** @typedef {Record<string, Child>} Fields by the name of their question, or the id of their doubt */

/**
 * What a column of a bank's CSV file can hold.
 * @type {(keyof Columns)[]}
 */
const roles = [
  'date',
  'amount',
  'debit',
  'credit',
  'direction',
  'name',
  'payer',
  'text',
  'currency',
  'valueDate',
  'status',
  'fee',
]

/**
 * @param {Part} part
 * @returns {string[]}
 */
const openQuestions = ({ questions }) => questions?.open ?? []

/**
 * Whether the holder must answer something before the part can be stored.
 * @param {Part} part
 */
export const needsAnswers = (part) => openQuestions(part).length > 0

/**
 * The names of the fields that wait for the holder's answer.
 * @param {Part} part
 */
function openFields(part) {
  const { doubts = [], unsure } = part.questions ?? {}
  const unanswered = doubts.filter(({ answer }) => !answer).map(({ id }) => id)
  return [...openQuestions(part), ...unanswered, ...(unsure ? ['columns'] : [])]
}

/**
 * Shows the open questions and their effect. All that is settled is folded away, unless the holder has come to change it.
 * @param {Flow} flow
 * @param {Found} found
 * @param {{ showAll?: boolean }} [options]
 */
export function questionScreen(flow, found, { showAll = false } = {}) {
  const asked = found.parts.map(() => new Set()) // an answered field stays where it is
  const body = stack()
  const failure = h('div', { role: 'alert', hidden: true })
  let reading = new AbortController()
  let lastRead = Promise.resolve(true) // resolves to whether `found` reflects the latest answers

  /**
   * Records changed answers under the key of the file's layout, and reads the files again.
   * @param {string} key
   * @param {Answers} changes
   */
  const onChange = (key, changes) => {
    const settledDoubts = { ...flow.remembered[key]?.settled, ...flow.answers[key]?.settled, ...changes.settled }
    flow.answers[key] = { ...flow.answers[key], ...changes, settled: settledDoubts }
    body.parentElement?.querySelector('.error')?.remove()

    reading.abort()
    reading = new AbortController()
    lastRead = reread(AbortSignal.any([flow.signal, reading.signal]))
  }

  /**
   * Reads the files with the present answers and redraws. Returns false if that failed or was aborted.
   * @param {AbortSignal} signal
   */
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
    const focusedId = document.activeElement?.id
    const wasOpen = [...body.querySelectorAll('details[open]')].map(({ id }) => id)

    const sections = found.parts.map((part, i) => {
      const { questions } = part
      if (!questions) return undefined
      const fields = questionFields(part, questions, `import-${i}`, (changes) => onChange(questions.key, changes))
      for (const name of showAll ? Object.keys(fields) : openFields(part)) asked[i].add(name)
      return partSection(part, fields, asked[i], `import-${i}`)
    })
    replace(body, sections)

    for (const details of body.querySelectorAll('details')) details.open = wasOpen.includes(details.id)
    if (focusedId) document.getElementById(focusedId)?.focus({ preventScroll: true })
  }

  /**
   * @param {FormData} _
   * @param {ShowProgress} showProgress
   */
  const submit = async (_, showProgress) => {
    const isCurrent = await lastRead
    if (!isCurrent) return
    if (found.parts.some(needsAnswers)) throw new Problem('error.import.open')
    await flow.preview(found, flow.signal, showProgress)
  }

  draw()
  return page(
    { title: t('import.ask'), lead: t('import.ask.lead') },
    form({ text: t('continue'), beside: [startOverButton()] }, submit, body, failure),
  )
}

/**
 * @param {Part} part
 * @param {Fields} fields
 * @param {Set<string>} asked the fields that are not folded away
 * @param {string} idPrefix
 */
function partSection(part, fields, asked, idPrefix) {
  const names = Object.keys(fields).filter((name) => fields[name])
  const visible = names.filter((name) => asked.has(name)).map((name) => fields[name])
  const settled = names.filter((name) => !asked.has(name)).map((name) => fields[name])

  return section(
    listOf(part.files),
    visible,
    resultPreview(part),
    settled.length > 0 && foldedFields(`${idPrefix}-settled`, t('import.change'), settled),
  )
}

/**
 * @param {string} id keeps it expanded when the screen is redrawn
 * @param {string} title
 * @param {Child} fields
 */
function foldedFields(id, title, fields) {
  const details = collapsible(title, stack(fields))
  details.id = id
  return details
}

/**
 * @param {Part} part
 * @param {Questions} questions
 * @param {string} idPrefix
 * @param {OnChange} onChange
 * @returns {Fields}
 */
function questionFields(part, questions, idPrefix, onChange) {
  const { answers, profiles = [], doubts = [], date, amount } = questions
  const open = openQuestions(part)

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
    const input = select(options, {
      id: `${idPrefix}-${name}`,
      value: isUnanswered ? '' : answers[name],
      onchange: ({ target }) => onChange({ [name]: target.value || undefined }),
    })
    return field({ label: t(`import.q.${name}`), hint: example && t('import.q.example', { example }) }, input)
  }

  /**
   * @param {string} name
   * @param {string[]} choices
   */
  const translated = (name, choices) => choices.map((value) => ({ value, label: t(`import.q.${name}.${value}`) }))

  const decimalOptions = () => [
    { value: '.', label: '1,234.56' },
    { value: ',', label: '1.234,56' },
  ]

  // `date` and `amount` are examples from the file. Banks mark a negative amount with a dash or with parentheses.
  const isNegative = /[-−–(]/.test(amount ?? '')

  const doubtFields = doubts.map((doubt, i) => [doubt.id, doubtField(doubt, `${idPrefix}-doubt-${i}`, onChange)])

  return {
    columns: columnFields(questions, idPrefix, onChange),
    profile: question('profile', () => profiles.map((value) => ({ value, label: value }))),
    dateOrder: question('dateOrder', () => translated('dateOrder', ['dmy', 'mdy', 'ymd']), date),
    decimal: question('decimal', decimalOptions, amount),
    sign: question('sign', () => translated('sign', ['received', 'spent']), isNegative ? undefined : amount),
    currency: question('currency', () => currencyOptions(answers.currency)),
    ...Object.fromEntries(doubtFields),
    account:
      part.shape === 'transaction' &&
      field(
        { label: t('import.q.account'), hint: t('import.q.account.hint') },
        h('input', {
          id: `${idPrefix}-account`,
          value: answers.account,
          maxlength: 24,
          autocomplete: 'off',
          onchange: ({ target }) => onChange({ account: slugOf(target.value) || undefined }),
        }),
      ),
  }
}

/**
 * Asks what to do with a row that the importer is unsure about.
 * @param {Doubt} doubt
 * @param {string} id of the control
 * @param {OnChange} onChange
 */
function doubtField(doubt, id, onChange) {
  const { kind, text, currency, choices, samples, answer } = doubt
  // Beside "the same payment", a plain "payment" would be no answer.
  const keyOf = (/** @type {string} */ value) =>
    value === 'payment' && choices.includes('repeat') ? 'separate' : value
  const options = choices.map((value, i) => ({
    value,
    label: samples ? joinWithDots(samples[i], value) : t(`import.choice.${keyOf(value)}`, { currency }),
  }))
  options.unshift({ value: '', label: t('form.choose') })

  const value = answer ?? ''
  return field(
    { label: t(`import.doubt.${kind}`, { text, currency }), hint: doubtLocation(doubt) },
    select(options, { id, value, onchange: ({ target }) => onChange({ settled: { [doubt.id]: target.value } }) }),
  )
}

/** @param {string} [chosen] */
function currencyOptions(chosen) {
  const names = new Intl.DisplayNames(locale(), { type: 'currency' })
  const codes = new Set(Intl.supportedValuesOf('currency'))
  if (chosen) codes.add(chosen)
  return [...codes].sort().map((value) => ({ value, label: joinWithDots(value, names.of(value)) }))
}

/**
 * Which column of a bank's CSV holds what. Roles that the file seems to lack are folded away.
 * @param {Questions} questions
 * @param {string} idPrefix
 * @param {OnChange} onChange
 */
function columnFields(questions, idPrefix, onChange) {
  const { header, rows = [], words: wordColumns = {}, open } = questions
  const chosen = questions.answers.columns ?? {}
  if (!header) return undefined

  /**
   * The first three values of a column, shortened.
   * @param {number} index
   */
  const samples = (index) =>
    rows
      .map((row) => row[index]?.trim().slice(0, 40))
      .filter(Boolean)
      .slice(0, 3)

  /** @param {number} index */
  const nameOf = (index) => header[index].slice(0, 40) || t('import.column.number', { at: index + 1 })
  const options = [
    { value: '', label: t('import.column.none') },
    ...header.map((_, index) => ({ value: String(index), label: joinWithDots(nameOf(index), samples(index)[0]) })),
  ]

  /** @param {keyof Columns} role */
  const roleField = (role) => {
    const index = chosen[role]
    // A text can be joined from several columns. The hint names the others.
    const others = (wordColumns[/** @type {keyof typeof wordColumns} */ (role)] ?? []).filter(
      (column) => column !== index,
    )
    const hint = joinWithDots(
      ...samples(index ?? -1),
      ...others.map((column) => t('import.column.also', { name: nameOf(column) })),
    )

    return field(
      { label: t(`import.column.${role}`), hint: hint || undefined },
      select(options, {
        id: `${idPrefix}-column-${role}`,
        value: String(index ?? ''),
        onchange: ({ target }) => onChange({ columns: withColumn(chosen, role, target.value) }),
      }),
    )
  }

  const hasSplitAmounts = chosen.debit !== undefined || chosen.credit !== undefined
  const usual = ['date', 'name', 'text', ...(hasSplitAmounts ? ['debit', 'credit'] : ['amount'])]
  const visibleRoles = roles.filter(
    (role) => usual.includes(role) || chosen[role] !== undefined || (role === 'payer' && wordColumns.payer),
  )

  return [
    open.includes('columns') && notice('warning', t('import.column.missing')),
    visibleRoles.map(roleField),
    foldedFields(
      `${idPrefix}-more`,
      t('import.column.more'),
      roles.filter((role) => !visibleRoles.includes(role)).map(roleField),
    ),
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
 */
function resultPreview(part) {
  const open = part.questions?.open ?? []
  return [
    h('h3', null, t('import.result')),
    h(
      'div',
      { role: 'status', class: 'stack' },
      open.length > 0 ? note(t('import.result.open')) : [sampleRecords(part), currencyTotals(part)],
      part.unread.length > 0 && notice('warning', t('import.unread', { count: part.unread.length })),
    ),
  ]
}
