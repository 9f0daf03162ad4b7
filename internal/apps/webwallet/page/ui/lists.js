// Long lists, and what stands in for the part of a list that a vault has not sent.
import { actions, button } from './actions.js'
import { h } from './dom.js'
import { explain } from './errors.js'
import { list, notice, stack } from './parts.js'
import { t } from './text.js'

/** @import { Unreached } from '../model/parties.js' */

export const firstRows = 25

/**
 * A list that shows its first rows, and has a button that loads more.
 * @param {(from: number, to: number) => HTMLElement[] | Promise<HTMLElement[]>} rowsOf
 * @param {(shown: number) => boolean} hasMore
 */
export async function growing(rowsOf, hasMore, step = firstRows) {
  const rows = list(await rowsOf(0, step))
async function showMore() {
    const added = await rowsOf(rows.children.length, rows.children.length + 2 * step)
    rows.append(...added)
    added[0]?.setAttribute('tabindex', '-1')
    added[0]?.focus()
    more.hidden = !hasMore(rows.children.length)
}
const more = actions(button(t('more'), showMore, { kind: 'quiet' }))
  more.hidden = !hasMore(rows.children.length)
  return stack(rows, more)
}

/**
 * A lazy list of items that are all in memory.
 * @template T
 * @param {T[]} items
 * @param {(batch: T[]) => HTMLElement[] | Promise<HTMLElement[]>} rowsOf
 */
export const paged = (items, rowsOf) => growing((from, to) => rowsOf(items.slice(from, to)), (shown) => shown < items.length)

/**
 * A warning for each vault that has not answered.
 * @param {Unreached[]} unreached
 * @param {string} key of the text that says what is missing
 */
export function missing(unreached, key) {
  return unreached.map(({ name, error }) => notice('warning', h('strong', null, t(key, { vault: name })), ' ', explain(error)))
}
