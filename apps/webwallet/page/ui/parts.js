// The parts that screens are made of. style.css has a section for each.
import { h, newId } from './dom.js'
import { icon } from './icons.js'
import { t } from './text.js'

/** @import { Attributes, Child, Children } from './dom.js' */
/** @import { IconName } from './icons.js' */

/** @typedef {'info' | 'good' | 'warning' | 'danger'} Tone */

/**
 * A screen. Its title becomes that of the window, and gets the focus. back is a route, and step is [current, total].
 * @param {{ title: string, lead?: Child, back?: string, step?: [number, number] }} options
 * @param {Children} children
 */
export function page({ title, lead, back, step }, ...children) {
  const head = h(
    'div',
    { class: 'page-head' },
    back && h('a', { class: 'back', href: back }, icon('back'), t('back')),
    step && stepIndicator(...step),
    h('h1', { tabindex: -1 }, title),
    lead && h('p', { class: 'lead' }, lead),
  )
  return h('div', { class: 'page' }, head, children)
}

/**
 * @param {number} current
 * @param {number} total
 */
function stepIndicator(current, total) {
  const dots = Array.from({ length: total }, (_, i) => h('i', { class: i < current && 'done' }))
  return h('p', { class: 'steps' }, dots, h('span', null, t('step', { at: current, of: total })))
}

/** @param {Children} children */
export const paragraph = (...children) => h('p', null, children)

/**
 * A column with space between its children.
 * @param {Children} children
 */
export const stack = (...children) => h('div', { class: 'stack' }, children)

/**
 * @param {string} title
 * @param {Children} children
 */
export const collapsible = (title, ...children) => h('details', null, h('summary', null, title), children)

/**
 * An error that screen readers announce.
 * @param {string} text
 */
export const alertBox = (text) => h('div', { role: 'alert' }, notice('danger', text))

/**
 * @param {string} title
 * @param {Children} children
 * @returns {HTMLElement}
 */
export const section = (title, ...children) => h('section', { class: 'section' }, h('h2', null, title), children)

/**
 * @param {Children} children
 * @returns {HTMLElement}
 */
export const card = (...children) => h('div', { class: 'card' }, children)

/**
 * Small print.
 * @param {Children} children
 * @returns {HTMLElement}
 */
export const note = (...children) => h('p', { class: 'note' }, children)

/**
 * A box that stands out.
 * @param {Tone} tone
 * @param {Children} children
 * @returns {HTMLElement}
 */
export const notice = (tone, ...children) =>
  h('div', { class: `notice ${tone}` }, icon(tone === 'danger' ? 'warning' : tone), h('div', null, children))

/**
 * A state in a word or two.
 * @param {string} text
 * @param {Tone | 'plain'} [tone]
 * @returns {HTMLElement}
 */
export const badge = (text, tone = 'plain') => h('span', { class: `badge ${tone}` }, text)

/**
 * Rows in a card.
 * @param {Children} rows
 * @returns {HTMLElement}
 */
export const list = (...rows) => h('ul', { class: 'list' }, rows)

/**
 * A row of a list. With href, all of it is a link. end stands at its right: a badge, or a button if there is no href.
 * @param {{ title: Child, detail?: Child, icon?: IconName, href?: string, end?: Child }} options
 */
export function row({ title, detail, icon: name, href, end }) {
  const text = [h('div', { class: 'row-title' }, title), detail && h('div', { class: 'row-detail' }, detail)]
  const content = [
    name && h('span', { class: 'row-icon' }, icon(name)),
    h('div', { class: 'row-text' }, text),
    end,
    href && icon('next'),
  ]
  return h('li', null, h(href ? 'a' : 'div', { class: 'row', href }, content))
}

/**
 * Labels with their values. A pair without a value is left out.
 * @param {[string, Child][]} pairs
 */
export function facts(pairs) {
  return h(
    'dl',
    { class: 'facts' },
    pairs.map(([label, value]) => value && h('div', null, h('dt', null, label), h('dd', null, value))),
  )
}

/**
 * Sentences, each with an icon.
 * @param {[IconName, Child][]} lines
 */
export function points(lines) {
  const items = lines.map(([name, text]) => h('li', null, icon(name), h('div', null, text)))
  return h('ul', { class: 'points' }, items)
}

/**
 * What a screen shows in the place of an empty list.
 * @param {IconName} name
 * @param {Children} children
 * @returns {HTMLElement}
 */
export const emptyState = (name, ...children) =>
  h('div', { class: 'empty' }, h('span', { class: 'row-icon' }, icon(name)), children)

/**
 * A control with its label and hint. Read the value from the control, or from the data of its form.
 * @param {{ label: string, hint?: string }} words
 * @param {HTMLElement} control
 */
export function field({ label, hint }, control) {
  control.id ||= newId()
  if (hint) control.setAttribute('aria-describedby', `${control.id}-hint`)
  return h(
    'div',
    { class: 'field' },
    h('label', { for: control.id }, label),
    hint && h('p', { class: 'note', id: `${control.id}-hint` }, hint),
    control,
  )
}

/**
 * A control for field.
 * @param {{ value: string, label: string }[]} options
 * @param {Attributes & { value?: string }} [attributes] value is the option that is selected at first
 */
export function select(options, { value, ...attributes } = {}) {
  return h(
    'select',
    attributes,
    options.map((option) => h('option', { value: option.value, selected: option.value === value }, option.label)),
  )
}

/**
 * Radio buttons, or check boxes if several may be chosen. Read them from the data of their form.
 * @param {{ legend: string, name: string, several?: boolean }} options
 * @param {{ value: string, label: Child, detail?: Child, checked?: boolean, disabled?: boolean }[]} items
 */
export function choices({ legend, name, several }, items) {
  const labels = items.map(({ value, label, detail, checked, disabled }) => {
    const input = h('input', { type: several ? 'checkbox' : 'radio', name, value, checked, disabled })
    const text = [h('span', { class: 'row-title' }, label), detail && h('span', { class: 'row-detail' }, detail)]
    return h('label', { class: 'choice' }, input, h('span', { class: 'row-text' }, text))
  })
  return h('fieldset', { class: 'choices' }, h('legend', null, legend), labels)
}

/**
 * Has the browser save a file. Its type keeps a stranger's content from being shown on this origin.
 * @param {string} name
 * @param {BlobPart} content
 */
export function download(name, content) {
  const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }))
  h('a', { href, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}
