// The card that shows what companies owe the holder for some grants.
import { checkedUnasked, earned, Ledger, paysForAccess } from '../model/receipts.js'
import { button } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { card, note } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { amounts } from '../ui/words.js'

/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/**
 * @param {HTMLElement} figure
 * @param {HTMLElement} [rest]
 * @returns {HTMLElement}
 */
export const owedFrame = (figure, rest) => card(h('div', null, note(t('owed')), figure), note(t('owed.note')), rest)

/**
 * Shows what grants have earned. Payments per access are counted from the receipts, and the sum grows as they load.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {AbortSignal} signal
 */
export function owedCard(session, grants, signal) {
  if (earned(grants, session.now()).sums.size === 0) return undefined

  const figure = h('p', { class: 'figure' })
const rest = h('div', { hidden: true })
  /** @type {Ledger | undefined} */
  let ledger
  const draw = () => replace(figure, amounts(earned(grants, session.now(), ledger)))
const isIncomplete = () => earned(grants, 0, ledger).partial
  /** @param {number} most */
const count = async (most) => {
    ledger ??= await Ledger.open(session)
    while (isIncomplete() && !ledger.done && ledger.entries.length < most && !signal.aborted) {
      await ledger.more()
      draw()
    }
    draw()
    rest.hidden = ledger.done || !isIncomplete()
  }
  draw()
  rest.append(button(t('owed.count'), () => count(Infinity)))
  if (grants.some(paysForAccess)) count(checkedUnasked)
  return owedFrame(figure, rest)
}
