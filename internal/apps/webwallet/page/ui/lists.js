// Long lists, and what stands in for the part of a list that a vault has not sent.
import { actions, button } from './actions.js'
import { h } from './dom.js'
import { explain } from './errors.js'
import { list, notice } from './parts.js'
import { t } from './text.js'

export const firstRows = 25

/**
 * A list that shows its first rows, and more when she asks.
 * @param {(from: number, to: number) => HTMLElement[] | Promise<HTMLElement[]>} rowsOf
 * @param {(shown: number) => boolean} hasMore
 */
export async function growing(rowsOf, hasMore, step = firstRows) {
  const rows = list(await rowsOf(0, step))
  const more = actions(button(t('more'), async () => {
    const added = await rowsOf(rows.children.length, rows.children.length + 2 * step)
    rows.append(...added)
    added[0]?.setAttribute('tabindex', '-1')
    added[0]?.focus()
    more.hidden = !hasMore(rows.children.length)
  }, { kind: 'quiet' }))
  more.hidden = !hasMore(rows.children.length)
  return h('div', { class: 'stack' }, rows, more)
}

/**
 * As growing, for items that are all there.
 * @template T
 * @param {T[]} items
 * @param {(some: T[]) => HTMLElement[] | Promise<HTMLElement[]>} rowsOf
 */
export const paged = (items, rowsOf) => growing((from, to) => rowsOf(items.slice(from, to)), (shown) => shown < items.length)

/** @param {import('../model/parties.js').Unreached[]} unreached @param {string} key of the text that says what is missing */
export const missing = (unreached, key) =>
  unreached.map(({ name, error }) => notice('warning', h('strong', null, t(key, { vault: name })), ' ', explain(error)))
