// Long lists, and what stands in for the part of a list that a vault has not sent.
import { actions, button } from './actions.js'
import { h } from './dom.js'
import { explain } from './errors.js'
import { list, notice, stack } from './parts.js'
import { t } from './text.js'

/** @import { Unreached } from '../model/parties.js' */

export const firstPageSize = 25

/**
 * A list that shows its first rows, and has a button that loads more.
 * @param {(from: number, to: number) => HTMLElement[] | Promise<HTMLElement[]>} renderRows
 * @param {(shown: number) => boolean} hasMore
 */
export async function lazyList(renderRows, hasMore, pageSize = firstPageSize) {
  const rows = list(await renderRows(0, pageSize))

  async function showMore() {
    const added = await renderRows(rows.children.length, rows.children.length + 2 * pageSize)
    rows.append(...added)
    added[0]?.setAttribute('tabindex', '-1')
    added[0]?.focus()
    moreButton.hidden = !hasMore(rows.children.length)
  }

  const moreButton = actions(button(t('more'), showMore, { kind: 'quiet' }))
  moreButton.hidden = !hasMore(rows.children.length)
  return stack(rows, moreButton)
}

/**
 * A lazy list of items that are all in memory.
 * @template T
 * @param {T[]} items
 * @param {(batch: T[]) => HTMLElement[] | Promise<HTMLElement[]>} renderRows
 */
export const pagedList = (items, renderRows) =>
  lazyList(
    (from, to) => renderRows(items.slice(from, to)),
    (shown) => shown < items.length,
  )

/**
 * A warning for each vault that has not answered.
 * @param {Unreached[]} unreached
 * @param {string} key of the text that says what is missing
 */
export function unreachableNotices(unreached, key) {
  return unreached.map(({ name, error }) =>
    notice('warning', h('strong', null, t(key, { vault: name })), ' ', explain(error)),
  )
}
