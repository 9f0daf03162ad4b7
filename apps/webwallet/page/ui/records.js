// Records in everyday words, and the parts that their screens share.
// A shape is a type of record: name, email, address, purchase, transaction, listening or viewing.
import { timeOf } from '../model/search.js'
import { actions, button } from './actions.js'
import { h, replace } from './dom.js'
import { explain } from './errors.js'
import { alertBox, list, notice, row, section, stack } from './parts.js'
import { date, dateTime, hasText, locale, t } from './text.js'
import { folderName, joinWithDots } from './words.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Entry } from '../model/records.js' */
/** @import { ShowProgress } from './actions.js' */
/** @import { Child } from './dom.js' */

export { monthName } from './words.js'

/**
 * All that companies have appended counts as one source.
 * @param {string} source
 */
export const sourceGroup = (source) => (source.startsWith('added-') ? 'added-' : source)

/** @param {string} source of a file */
export function sourceName(source) {
  if (source.startsWith('added-')) return t('source.added')
  if (source.startsWith('bank-')) {
    return t('source.bank.named', { name: source.slice('bank-'.length).replaceAll('-', ' ') })
  }
  return hasText(`source.${source}`) ? t(`source.${source}`) : source
}

/**
 * An amount with all its digits.
 * @param {string} amount a decimal number
 * @param {string} currency
 */
export function money(amount, currency) {
  return new Intl.NumberFormat(locale(), { style: 'currency', currency, maximumFractionDigits: 20 }).format(
    /** @type {any} */ (amount),
  )
}

/**
 * What a row shows of a record.
 * @param {string} shape
 * @param {Entry} record
 * @returns {{ title: string, detail?: string, amount?: string }}
 */
export function recordSummary(shape, record) {
  if (shape === 'name' || shape === 'email') return { title: record[shape] }
  if (shape === 'address') {
    const { formatted, street_address: street, postal_code: code, locality, region, country } = record.address
    const town = [code, locality].join(' ').trim()
    return { title: formatted ?? [street, town, region, country].filter(Boolean).join(', ') }
  }

  const time = timeOf(shape, record)
  // A day without a time is read as local noon, so that no time zone shifts it.
  const when = time.includes('T') ? dateTime(new Date(time)) : date(new Date(`${time}T12:00`))
  if (shape === 'purchase') {
    const title = record.orderQuantity > 1 ? `${record.orderQuantity} × ${record.name}` : record.name
    return { title, detail: joinWithDots(when, record.seller), amount: money(record.price, record.priceCurrency) }
  }

  if (shape !== 'transaction') {
    return { title: record.name, detail: joinWithDots(when, shape === 'listening' && record.byArtist) }
  }

  const { amount, currency } = record.transactionAmount
  // The other party: the payee of money spent, or the payer of money received.
  const party = amount.startsWith('-') ? record.creditorName : record.debtorName
  const text = record.remittanceInformationUnstructured

  return {
    title: party || text || t('records.unnamed'),
    detail: joinWithDots(when, party && text),
    amount: money(amount, currency),
  }
}

/**
 * A row for a record of any shape.
 * @param {string} shape
 * @param {Entry} record
 * @param {{ marks?: Child, end?: Child }} [more]
 */
export function recordRow(shape, record, { marks, end } = {}) {
  const { title, detail, amount } = recordSummary(shape, record)
  return row({
    title: h('div', { class: 'with-amount' }, h('bdi', { class: 'clamp' }, title), amount && h('span', null, amount)),
    detail: detail && [h('div', { class: 'clamp' }, detail), marks],
    end,
  })
}

/** @param {number} count of lines that could not be parsed */
export const skippedLinesNotice = (count) => (count > 0 ? notice('warning', t('records.bad', { count })) : undefined)

/**
 * Links to the folders (strands) that hold a screen's records.
 * @param {Strand[]} strands
 */
export function folderSection(strands) {
  if (strands.length === 0) return undefined
  const rows = strands.map(({ id }) =>
    row({ icon: 'folder', href: `#/data/${id}`, title: folderName(id), detail: t('records.folder.hint') }),
  )
  return section(t('records.folders'), list(rows))
}

/**
 * A part of a screen that loads on its own. It shows progress, and then the content or an error. A new load aborts the
 * previous one.
 * @param {AbortSignal} screenSignal
 */
export function asyncRegion(screenSignal) {
  const status = h('p', { class: 'progress', role: 'status' })
  const content = stack()
  let controller = new AbortController()

  /** @param {(signal: AbortSignal, showProgress: ShowProgress) => Promise<Child>} task */
  async function load(task) {
    controller.abort()
    controller = new AbortController()
    const signal = AbortSignal.any([screenSignal, controller.signal])

    /** @param {string} text */
    function showProgress(text) {
      if (!signal.aborted) status.textContent = text
    }

    replace(content)
    showProgress(t('loading'))
    const result = await task(signal, showProgress).catch((error) => {
      if (signal.aborted) return undefined
      return [alertBox(explain(error)), actions(button(t('again'), () => load(task)))]
    })
    showProgress('')
    if (!signal.aborted) replace(content, result)
  }

  return { element: stack(status, content), load }
}
