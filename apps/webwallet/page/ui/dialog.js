// Modal dialogs and toasts.
import { h, newId, replace } from './dom.js'
import { icon } from './icons.js'
import { t } from './text.js'

/** @import { Child } from './dom.js' */

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {Child} [body]
 * @property {string} yes the text of the confirming button
 * @property {string | false} [no] the text of the other button; false leaves it out
 * @property {boolean} [danger]
 */

/** How long a dangerous button ignores taps. It may appear under the finger between the two taps of a double tap. */
const doubleTapMs = 500

/**
 * Asks a question in a modal dialog. Escape and a change of screen both mean no.
 * @param {Question} question
 * @returns {Promise<boolean>}
 */
export function confirm({ title, body, yes, no = t('cancel'), danger }) {
  const onYes = () => dialog.close('yes')
  const onNo = () => dialog.close()
  const yesButton = h(
    'button',
    { type: 'button', class: `button ${danger ? 'danger' : 'primary'}`, onclick: onYes },
    yes,
  )
  if (danger) {
    yesButton.disabled = true
    setTimeout(() => yesButton.removeAttribute('disabled'), doubleTapMs)
  }

  const buttons = [
    yesButton,
    no && h('button', { type: 'button', class: 'button secondary', autofocus: true, onclick: onNo }, no),
  ]

  const id = newId()
  /** @type {HTMLDialogElement} */
  const dialog = h(
    'dialog',
    { 'aria-labelledby': id, 'aria-describedby': `${id}-body` },
    h('h2', { id }, title),
    h('div', { id: `${id}-body`, class: 'stack' }, typeof body === 'string' ? h('p', null, body) : body),
    h('div', { class: 'actions' }, buttons),
  )

  document.body.append(dialog)
  dialog.showModal()

  return new Promise((resolve) =>
    dialog.addEventListener('close', () => {
      dialog.remove()
      resolve(dialog.returnValue === 'yes')
    }),
  )
}

/**
 * The live region for toasts. It is always in the page, since screen readers announce only changes to an existing
 * region.
 */
export const toasts = h('div', { class: 'toasts', role: 'status' })

/**
 * Says for a few seconds that something is done.
 * @param {string} text
 */
export function toast(text) {
  const element = h('p', { class: 'toast' }, icon('check'), text)
  replace(toasts, element)
  setTimeout(() => element.remove(), 5000)
}
