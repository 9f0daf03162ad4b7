// The card that shows what companies owe the holder for some grants.
import { autoCheckLimit, earned, Ledger, paysForAccess } from '../model/receipts.js'
import { button } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { card, note } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { earningsText } from '../ui/words.js'

/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/**
 * The card around an amount.
 * @param {HTMLElement} figure
 * @param {HTMLElement} [footer]
 * @returns {HTMLElement}
 */
export const owedFrame = (figure, footer) => card(h('div', null, note(t('owed')), figure), note(t('owed.note')), footer)

/**
 * Shows what grants have earned. Payments per access are counted from the receipts, and the sum grows as they load.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 * @param {AbortSignal} signal
 */
export function owedCard(session, grants, signal) {
  if (earned(grants, session.now()).sums.size === 0) return undefined

  const figure = h('p', { class: 'figure' })
  const footer = h('div', { hidden: true })
  /** @type {Ledger | undefined} */
  let ledger
  const draw = () => replace(figure, earningsText(earned(grants, session.now(), ledger)))
  // Whether some accesses are not counted yet. The time does not matter for that, hence the 0.
  const isIncomplete = () => earned(grants, 0, ledger).partial

  /**
   * Loads receipts until the sum is complete or the limit is reached. The footer then offers to count the rest.
   * @param {number} maxReceipts
   */
  const countReceipts = async (maxReceipts) => {
    ledger ??= await Ledger.open(session)
    while (isIncomplete() && !ledger.done && ledger.entries.length < maxReceipts && !signal.aborted) {
      await ledger.more()
      draw()
    }
    draw()
    footer.hidden = ledger.done || !isIncomplete()
  }

  draw()
  footer.append(button(t('owed.count'), () => countReceipts(Infinity)))
  if (grants.some(paysForAccess)) countReceipts(autoCheckLimit)
  return owedFrame(figure, footer)
}
