// The parts that screens are made of. style.css has a section for each.
import { h, newId } from './dom.js'
import { icon } from './icons.js'
import { t } from './text.js'

/** @import { Attributes, Child, Children } from './dom.js' */
/** @import { IconName } from './icons.js' */

/** @typedef {'info' | 'good' | 'warning' | 'danger'} Tone */

/**
 * A screen. Its title becomes that of the window, and gets the focus.
 * @param {{ title: string, lead?: Child, back?: string, step?: [number, number] }} head back is a route
 * @param {Children} children
 */
export const page = ({ title, lead, back, step }, ...children) =>
  h('div', { class: 'page' },
    h('div', { class: 'page-head' },
      back && h('a', { class: 'back', href: back }, icon('back'), t('back')),
      step && h('p', { class: 'steps' },
        Array.from({ length: step[1] }, (_, i) => h('i', { class: i < step[0] && 'done' })),
        h('span', null, t('step', { at: step[0], of: step[1] }))),
      h('h1', { tabindex: -1 }, title),
      lead && h('p', { class: 'lead' }, lead)),
    children)

/** @type {(title: string, ...children: Children) => HTMLElement} */
export const section = (title, ...children) => h('section', { class: 'section' }, h('h2', null, title), children)

/** @type {(...children: Children) => HTMLElement} */
export const card = (...children) => h('div', { class: 'card' }, children)

/** Small print. @type {(...children: Children) => HTMLElement} */
export const note = (...children) => h('p', { class: 'note' }, children)

/** A box that stands out. @type {(tone: Tone, ...children: Children) => HTMLElement} */
export const notice = (tone, ...children) =>
  h('div', { class: `notice ${tone}` }, icon(tone === 'danger' ? 'warning' : tone), h('div', null, children))

/** A state in a word or two. @type {(text: string, tone?: Tone | 'plain') => HTMLElement} */
export const badge = (text, tone = 'plain') => h('span', { class: `badge ${tone}` }, text)

/** Rows in a card. @type {(...rows: Children) => HTMLElement} */
export const list = (...rows) => h('ul', { class: 'list' }, rows)

/**
 * A row of a list. With href, all of it is a link. end stands at its right: a badge, or a button if there is no href.
 * @param {{ title: Child, detail?: Child, icon?: IconName, href?: string, end?: Child }} row
 */
export const row = ({ title, detail, icon: name, href, end }) =>
  h('li', null,
    h(href ? 'a' : 'div', { class: 'row', href },
      name && h('span', { class: 'row-icon' }, icon(name)),
      h('div', { class: 'row-text' },
        h('div', { class: 'row-title' }, title),
        detail && h('div', { class: 'row-detail' }, detail)),
      end,
      href && icon('next')))

/** Labels with their values. A pair without a value is left out. @param {[string, Child][]} pairs */
export const facts = (pairs) =>
  h('dl', { class: 'facts' }, pairs.map(([label, value]) => value && h('div', null, h('dt', null, label), h('dd', null, value))))

/** Sentences, each with an icon. @param {[IconName, Child][]} lines */
export const points = (lines) =>
  h('ul', { class: 'points' }, lines.map(([name, text]) => h('li', null, icon(name), h('div', null, text))))

/** What a screen shows in the place of an empty list. @type {(name: IconName, ...children: Children) => HTMLElement} */
export const empty = (name, ...children) => h('div', { class: 'empty' }, h('span', { class: 'row-icon' }, icon(name)), children)

/**
 * A control with its label and hint. Read the value from the control, or from the data of its form.
 * @param {{ label: string, hint?: string }} words
 * @param {HTMLElement} control
 */
export function field({ label, hint }, control) {
  control.id ||= newId()
  if (hint) control.setAttribute('aria-describedby', `${control.id}-hint`)
  return h('div', { class: 'field' },
    h('label', { for: control.id }, label),
    hint && h('p', { class: 'note', id: `${control.id}-hint` }, hint),
    control)
}

/**
 * A control for field.
 * @param {{ value: string, label: string }[]} options
 * @param {Attributes & { value?: string }} [attributes] value is the option that is selected at first
 */
export const select = (options, { value, ...attributes } = {}) =>
  h('select', attributes, options.map((o) => h('option', { value: o.value, selected: o.value === value }, o.label)))

/**
 * Radio buttons, or check boxes with several. Read them from the data of their form.
 * @param {{ legend: string, name: string, several?: boolean }} group
 * @param {{ value: string, label: Child, detail?: Child, checked?: boolean, disabled?: boolean }[]} options
 */
export const choices = ({ legend, name, several }, options) =>
  h('fieldset', { class: 'choices' },
    h('legend', null, legend),
    options.map(({ value, label, detail, checked, disabled }) =>
      h('label', { class: 'choice' },
        h('input', { type: several ? 'checkbox' : 'radio', name, value, checked, disabled }),
        h('span', { class: 'row-text' },
          h('span', { class: 'row-title' }, label),
          detail && h('span', { class: 'row-detail' }, detail)))))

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
