// The card that says what some permissions have earned her.
import { checkedUnasked, earned, Ledger, paysForAccess } from '../model/receipts.js'
import { button } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { card, note } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { amounts } from '../ui/words.js'

/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/** @type {(figure: HTMLElement, rest?: HTMLElement) => HTMLElement} */
export const owedFrame = (figure, rest) => card(h('div', null, note(t('owed')), figure), note(t('owed.note')), rest)

/**
 * What grants have earned. Payments for each access are counted from the receipts, while she looks on.
 * @param {Session} session
 * @param {Permit[]} grants
 * @param {AbortSignal} signal
 */
export function owedCard(session, grants, signal) {
  if (earned(grants, session.now()).sums.size === 0) return undefined
  const [figure, rest] = [h('p', { class: 'figure' }), h('div', { hidden: true })]
  /** @type {Ledger | undefined} */
  let ledger
  const draw = () => replace(figure, amounts(earned(grants, session.now(), ledger)))
  const count = async (/** @type {number} */ most) => {
    ledger ??= await Ledger.open(session)
    while (earned(grants, 0, ledger).partial && !ledger.done && ledger.entries.length < most && !signal.aborted) {
      await ledger.more()
      draw()
    }
    draw()
    rest.hidden = ledger.done || !earned(grants, 0, ledger).partial
  }
  draw()
  rest.append(button(t('owed.count'), () => count(Infinity)))
  if (grants.some(paysForAccess)) count(checkedUnasked)
  return owedFrame(figure, rest)
}
