// Buttons and forms. They show a busy state while their action runs, and its error beside them if it fails.
import { h } from './dom.js'
import { explain, remedyLink } from './errors.js'
import { icon } from './icons.js'
import { notice } from './parts.js'
import { followUpgrade } from './upgrade.js'

/** @import { Children } from './dom.js' */
/** @import { IconName } from './icons.js' */

/** @typedef {(progress: string) => void} ShowProgress tells what a long action is doing */
/**
 * @typedef {object} ButtonOptions
 * @property {'primary' | 'secondary' | 'danger' | 'quiet'} [kind]
 * @property {IconName} [icon]
 * @property {string} [label] for screen readers, if the text alone is unclear
 */

/** @type {WeakMap<Element, Element>} the last error at a group of buttons */
const lastErrors = new WeakMap()
let runningActions = 0

/** Whether an action is under way. */
export const isBusy = () => runningActions > 0

/**
 * Runs the action of a control, unless one of its group is running.
 * @param {HTMLElement} control
 * @param {(showProgress: ShowProgress) => unknown} action
 */
export async function runAction(control, action) {
  const group = control.closest('.actions, .row') ?? control
  if (group.matches('[aria-busy]') || group.querySelector('[aria-busy]')) return

  const progress = h('p', { class: 'progress', role: 'status' })
  lastErrors.get(group)?.remove()
  group.after(progress)
  control.setAttribute('aria-busy', 'true')
  runningActions++

  try {
    await action((text) => {
      progress.textContent = text
    })
  } catch (error) {
    await followUpgrade(error)
    const message = h('div', { role: 'alert', class: 'error' }, notice('danger', explain(error), remedyLink(error)))
    lastErrors.set(group, message)
    if (group.isConnected) group.before(message)
    else document.querySelector('.page-head')?.after(message) // the holder has gone on to another screen
    message.scrollIntoView({ block: 'nearest' })
  } finally {
    runningActions--
    control.removeAttribute('aria-busy')
    progress.remove()
  }
}

/**
 * @param {string} text
 * @param {(showProgress: ShowProgress) => unknown} action
 * @param {ButtonOptions} [options]
 */
export function button(text, action, { kind = 'secondary', icon: name, label } = {}) {
  const control = h(
    'button',
    { type: 'button', class: `button ${kind}`, 'aria-label': label },
    name && icon(name),
    text,
  )
  control.addEventListener('click', () => runAction(control, action))
  return control
}

/**
 * Returns a Stop button and a function run. The button is visible while run executes a task, and aborts the task's
 * signal. run resolves to true if the task has finished, and to false if it was aborted.
 * @param {AbortSignal} signal of the screen, which aborts the task too
 * @param {string} text
 */
export function stoppable(signal, text) {
  let controller = new AbortController()
  const control = h(
    'button',
    { type: 'button', class: 'button secondary', hidden: true, onclick: () => controller.abort() },
    text,
  )
  return {
    button: control,
    /** @param {(signal: AbortSignal) => Promise<unknown>} task */
    async run(task) {
      controller = new AbortController()
      const taskSignal = AbortSignal.any([signal, controller.signal])
      control.hidden = false
      try {
        await task(taskSignal)
        return true
      } catch (error) {
        if (taskSignal.aborted) return false
        throw error
      } finally {
        if (document.activeElement === control) control.parentElement?.querySelector('button')?.focus()
        control.hidden = true
      }
    },
  }
}

/**
 * A link that looks like a button.
 * @param {string} text
 * @param {string} href
 * @param {ButtonOptions} [options]
 */
export function link(text, href, { kind = 'secondary', icon: name, label } = {}) {
  return h('a', { href, class: `button ${kind}`, 'aria-label': label }, name && icon(name), text)
}

/**
 * Buttons that belong together. Only one of them runs at a time.
 * @param {Children} buttons
 * @returns {HTMLElement}
 */
export const actions = (...buttons) => h('div', { class: 'actions' }, buttons)

/**
 * Fields with a submit button below. The browser's validation is off: the action validates, with the wallet's own
 * messages.
 * @param {string | (ButtonOptions & { text: string, beside?: Children })} submit
 * @param {(data: FormData, showProgress: ShowProgress) => unknown} action
 * @param {Children} children
 */
export function form(submit, action, ...children) {
  const { text, kind = 'primary', icon: name, beside } = typeof submit === 'string' ? { text: submit } : submit
  const control = h('button', { type: 'submit', class: `button ${kind}` }, name && icon(name), text)
  const element = h('form', { novalidate: true }, children, actions(control, beside))
  element.addEventListener('submit', (event) => {
    event.preventDefault()
    runAction(control, (showProgress) => action(new FormData(element), showProgress))
  })
  return element
}
