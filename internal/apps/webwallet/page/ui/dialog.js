// Questions and short messages above the screen.
import { h, newId, replace } from './dom.js'
import { icon } from './icons.js'
import { t } from './text.js'

/** @import { Child } from './dom.js' */

/**
 * Asks a question. Escape, and a change of screen, mean no.
 * @param {{ title: string, body?: Child, yes: string, no?: string | false, danger?: boolean }} question without no, it
 *   only tells her something
 * @returns {Promise<boolean>}
 */
export function confirm({ title, body, yes, no = t('cancel'), danger }) {
  const id = newId()
  /** @type {HTMLDialogElement} */
  const dialog = h('dialog', { 'aria-labelledby': id, 'aria-describedby': `${id}-body` },
    h('h2', { id }, title),
    h('div', { id: `${id}-body`, class: 'stack' }, typeof body === 'string' ? h('p', null, body) : body),
    h('div', { class: 'actions' },
      h('button', { type: 'button', class: `button ${danger ? 'danger' : 'primary'}`, onclick: () => dialog.close('yes') }, yes),
      no && h('button', { type: 'button', class: 'button secondary', autofocus: true, onclick: () => dialog.close() }, no)))
  document.body.append(dialog)
  dialog.showModal()
  return new Promise((resolve) =>
    dialog.addEventListener('close', () => {
      dialog.remove()
      resolve(dialog.returnValue === 'yes')
    }),
  )
}

/** Screen readers announce only what changes in a region that was there before, so the frame holds this one. */
export const toasts = h('div', { class: 'toasts', role: 'status' })

/**
 * Says for a few seconds that something is done.
 * @param {string} text
 */
export function toast(text) {
  const shown = h('p', { class: 'toast' }, icon('check'), text)
  replace(toasts, shown)
  setTimeout(() => shown.remove(), 5000)
}
