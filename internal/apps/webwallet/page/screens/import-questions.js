// The one screen of questions about an export. Each answer reads the files again, so she sees its effect on her own rows.
import { Problem } from '../model/problem.js'
import { form } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { field, note, notice, page, section, select } from '../ui/parts.js'
import { locale, t } from '../ui/text.js'
import { dotted, labelOf, listOf } from '../ui/words.js'
import { doubtedRow, sums } from './import-money.js'
import { sample, startOver } from './import-preview.js'

/** @import { Answers, Columns, Doubt, Part, Questions } from '../../../../../registry/client/js/import/index.js' */
/** @import { Flow, Found } from './import.js' */

/** @typedef {(changes: Answers) => void} Change */

/** @type {(keyof Columns)[]} */
const roles = ['date', 'amount', 'debit', 'credit', 'direction', 'name', 'payer', 'text', 'currency', 'valueDate', 'status', 'fee']

/** The open questions. The sign of a card is one, although the import has a guess. @param {Part} part */
const openOf = ({ questions, notes }) => [...questions?.open ?? [], ...notes.some(({ kind }) => kind === 'card') ? ['sign'] : []]

/** Whether she must answer something before the part is stored. @param {Part} part */
export const isOpen = (part) => openOf(part).length > 0 || Boolean(part.questions?.doubts?.some(({ answer, optional }) => !answer && !optional))

/** @param {Flow} flow @param {Found} found */
export function questionScreen(flow, found) {
  const body = h('div', { class: 'stack' })
  const failure = h('div', { role: 'alert', hidden: true })
  let reading = new AbortController()
  let settled = Promise.resolve(true) // whether found goes by her last answers

  /** @param {string} key @param {Answers} changes */
  const change = (key, changes) => {
    const all = { ...flow.remembered[key]?.settled, ...flow.answers[key]?.settled, ...changes.settled }
    flow.answers[key] = { ...flow.answers[key], ...changes, settled: all }
    body.parentElement?.querySelector('.error')?.remove()
    reading.abort()
    const signal = AbortSignal.any([flow.signal, (reading = new AbortController()).signal])
    settled = flow.read(signal).then((again) => {
      if (signal.aborted) return false
      found = again
      draw()
      return (failure.hidden = true)
    }, (error) => {
      if (signal.aborted) return false
      replace(failure, notice('danger', explain(error)))
      return (failure.hidden = false)
    })
  }
  const draw = () => {
    const focused = document.activeElement?.id
    const opened = [...body.querySelectorAll('details')].map((details) => details.open)
    replace(body, found.parts.map((part, i) => {
      const { questions } = part
      return questions && section(listOf(part.files),
        controls(part, questions, `import-${i}`, (changes) => change(questions.key, changes)), result(part, questions))
    }))
    body.querySelectorAll('details').forEach((details, i) => (details.open = opened[i]))
    if (focused) document.getElementById(focused)?.focus({ preventScroll: true })
  }
  draw()
  const submit = async (/** @type {FormData} */ _, /** @type {import('../ui/actions.js').Say} */ say) => {
    if (!(await settled)) return
    if (found.parts.some(isOpen)) throw new Problem('error.import.open')
    await flow.preview(found, flow.signal, say)
  }
  return page({ title: t('import.ask'), lead: t('import.ask.lead') },
    form({ text: t('continue'), beside: [startOver()] }, submit, body, failure))
}

/** @param {Part} part @param {Questions} questions @param {string} prefix of the ids @param {Change} change */
function controls(part, questions, prefix, change) {
  const { answers, profiles = [], doubts = [], date, amount } = questions, { shape } = part, open = openOf(part)
  /** @param {Exclude<keyof Answers, 'columns' | 'settled'>} name @param {() => { value: string, label: string }[]} options
   * @param {string} [example] */
  const question = (name, options, example) => (open.includes(name) || answers[name] !== undefined) &&
    field({ label: t(`import.q.${name}`), hint: example && t('import.q.example', { example }) },
      select([...(open.includes(name) ? [{ value: '', label: t('form.choose') }] : []), ...options()], {
        id: `${prefix}-${name}`, value: open.includes(name) ? '' : answers[name],
        onchange: ({ target }) => change({ [name]: target.value || undefined }),
      }))
  const worded = (/** @type {string} */ name, /** @type {string[]} */ values) => () =>
    values.map((value) => ({ value, label: t(`import.q.${name}.${value}`) }))
  return [
    columns(questions, prefix, change),
    question('profile', () => profiles.map((value) => ({ value, label: value }))),
    question('dateOrder', worded('dateOrder', ['dmy', 'mdy', 'ymd']), date),
    question('decimal', () => [{ value: '.', label: '1,234.56' }, { value: ',', label: '1.234,56' }], amount),
    question('sign', worded('sign', ['received', 'spent']), amount && /[-−–(]/.test(amount) ? undefined : amount),
    question('currency', () => currencies(answers.currency)),
    doubts.map((doubt, i) => doubtField(doubt, `${prefix}-doubt-${i}`, change)),
    shape === 'transaction' && field({ label: t('import.q.account'), hint: t('import.q.account.hint') }, h('input', {
      id: `${prefix}-account`, value: answers.account, maxlength: 24, autocomplete: 'off',
      onchange: ({ target }) => change({ account: labelOf(target.value) || undefined }),
    })),
  ]
}

/** @param {Doubt} doubt @param {string} id of the control @param {Change} change */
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
  return [...new Set([...(chosen ? [chosen] : []), ...Intl.supportedValuesOf('currency')])].sort()
    .map((value) => ({ value, label: dotted(value, names.of(value)) }))
}

/** Which column of a bank's CSV holds what. Roles that the file seems to lack are folded away.
 * @param {Questions} questions @param {string} prefix @param {Change} change */
function columns({ header, rows = [], words = {}, open, answers: { columns: chosen = {} } }, prefix, change) {
  if (!header) return undefined
  const values = (/** @type {number} */ at) => rows.map((row) => row[at]?.trim().slice(0, 40)).filter(Boolean).slice(0, 3)
  const nameOf = (/** @type {number} */ at) => header[at].slice(0, 40) || t('import.column.number', { at: at + 1 })
  const options = [{ value: '', label: t('import.column.none') }, ...header.map((_, at) =>
    ({ value: String(at), label: dotted(nameOf(at), values(at)[0]) }))]
  const control = (/** @type {keyof Columns} */ role) => {
    const at = chosen[role]
    const onchange = (/** @type {{ target: HTMLSelectElement }} */ { target: { value } }) => {
      const next = { ...chosen, [role]: value ? Number(value) : undefined }
      // A file has one column of amounts, or one for each direction.
      if (value && role === 'amount') next.debit = next.credit = undefined
      if (value && ['debit', 'credit'].includes(role)) next.amount = undefined
      change({ columns: JSON.parse(JSON.stringify(next)) })
    }

    const others = (words[/** @type {keyof typeof words} */ (role)] ?? []).filter((column) => column !== at)
    const hint = dotted(...values(at ?? -1), ...others.map((column) => t('import.column.also', { name: nameOf(column) })))
    return field({ label: t(`import.column.${role}`), hint: hint || undefined },
      select(options, { id: `${prefix}-column-${role}`, value: String(at ?? ''), onchange }))
  }
  const split = chosen.debit !== undefined || chosen.credit !== undefined
  const usual = ['date', 'name', 'text', ...(split ? ['debit', 'credit'] : ['amount'])]
  const shown = roles.filter((role) => usual.includes(role) || chosen[role] !== undefined || (role === 'payer' && words.payer))
  return [
    open.includes('columns') && notice('warning', t('import.column.missing')),
    shown.map(control),
    h('details', null, h('summary', null, t('import.column.more')),
      h('div', { class: 'stack' }, roles.filter((role) => !shown.includes(role)).map(control))),
  ]
}

/** Her first rows as the present answers read them. @param {Part} part @param {Questions} questions */
const result = (part, { open }) => [
  h('h3', null, t('import.result')),
  h('div', { role: 'status', class: 'stack' },
    open.length > 0 ? note(t('import.result.open')) : [sample(part), sums(part)],
    part.unread.length > 0 && notice('warning', t('import.unread', { count: part.unread.length }))),
]
