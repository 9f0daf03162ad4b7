// After the registry was restored from a backup: shows which changes of the passport were lost, and offers to sign them
// again.
// `session.loss` describes the loss:
// - stored: this browser's copy of the passport, absent if only the wallet's host has seen the lost changes
// - backup, wanted: the passport's record as it was restored, and as the repair will sign it
// - end: a lost operation that must be signed after that record
// - resumed: the holder has signed another change since the restore
import { lostDestination } from '../model/loss.js'
import { gatherEvidence } from '../model/recent.js'
import { canRepair, repair, undoneWithoutLockout } from '../model/repair.js'
import { actions, button, form, isBusy, link } from '../ui/actions.js'
import { confirm } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { list, note, notice, page, paragraph, row, section } from '../ui/parts.js'
import { navigate, proceed, redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { changeList, effectTexts } from './changes.js'
import { hidePrivateFolders } from './move-private.js'
import { revivedSheetNotice } from './sheet-warnings.js'
import { authorChoice, remedyFor, wasThief } from './theft.js'

/** @import { Change } from '../../../../registry/client/js/index.js' */
/** @import { Loss } from '../model/loss.js' */
/** @import { Evidence } from '../model/recent.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Child } from '../ui/dom.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function repairScreen({ session, host, signal }) {
  await session.refresh()
  const { loss, passport, device, known } = session
  if (!loss) {
    return page(
      { title: t('repair.done'), lead: t('repair.done.lead') },
      revivedSheetNotice(session),
      actions(button(t('continue'), proceed, { kind: 'primary' })),
    )
  }

  session.onChange(() => {
    if (!isBusy()) return redraw()
  }, signal)

  // All lost changes as one. It joins the history here, so that its folders get their names.
  /** @type {Change} */
  const lostChange = {
    ...passport.changes[passport.seq],
    seq: -1,
    signer: '',
    act: loss.end ?? 'update',
    to: lostDestination(passport, loss.stored),
    base: loss.resumed ? passport.record : loss.backup,
    record: loss.wanted,
  }

  const evidence = await gatherEvidence(
    host,
    { ...passport, changes: [...passport.changes, lostChange] },
    device.rotation,
    known,
  )

  return page(
    { title: t('repair.title'), lead: t('repair.lead') },
    theftAlarm(session, loss, evidence),
    // If this device can repeat the replacement, the repair does that.
    (loss.recovered || !canRepair(session, loss)) && revivedSheetNotice(session),
    loss.stored
      ? lostChanges(session, loss.stored, effectTexts(lostChange, evidence))
      : notice('info', t('repair.elsewhere')),
    repairActions(session, loss),
    note(t('repair.meanwhile')),
  )
}

/**
 * Warns of changes that the holder has not acknowledged, which may be a thief's.
 * @param {Session} session
 * @param {Loss} loss
 * @param {Evidence} evidence
 */
function theftAlarm(session, loss, evidence) {
  const { news, device } = session
  if (news.length === 0) return undefined

  const asksForAuthor = canRepair(session, loss) && undoneWithoutLockout(session, loss).length > 0
  return notice(
    'danger',
    h('h2', null, t('safety.news')),
    changeList(news, evidence, device.rotation.multikey),
    !asksForAuthor && paragraph(t('repair.theft')),
    loss.stored && !loss.resumed && paragraph(t('repair.replaces')),
  )
}

/**
 * Lists what was lost, according to this browser's copy of the passport.
 * @param {Session} session
 * @param {NonNullable<Loss['stored']>} localCopy
 * @param {string[]} lines
 * @returns {HTMLElement}
 */
function lostChanges(session, localCopy, lines) {
  // The copy had changes made elsewhere, and its newest is not among those known to be the holder's ("hers").
  const isUnconfirmed = localCopy.hadNews && !session.store.get('hers')?.includes(localCopy.head)
  return section(
    t('repair.lost'),
    list(lines.map((title) => row({ icon: 'clock', title }))),
    isUnconfirmed && notice('warning', t('repair.unconfirmed')),
  )
}

/**
 * @param {Session} session
 * @param {Loss} loss
 * @returns {Child}
 */
function repairActions(session, loss) {
  // `refused`: the host has seen a lost change and waits for the holder to sign again, so giving up is not offered.
  const { head, refused } = session.passport
  const canSign = canRepair(session, loss)

  /**
   * @param {ShowProgress} showProgress
   * @param {string} [remedy] the route that locks a thief out after the repair
   */
  async function sign(showProgress, remedy) {
    await session.askPasskey()
    showProgress(t('repair.signing'))
    await repair(session, head, hidePrivateFolders)
    await (remedy ? navigate(remedy) : redraw())
  }

  async function giveUp() {
    const question = { title: t('repair.giveUp'), body: t('repair.giveUp.body'), yes: t('repair.giveUp'), danger: true }
    const confirmed = await confirm(question)
    if (!confirmed) return

    await session.giveUpLoss()
    await proceed()
  }

  const giveUpButton = !refused && button(t('repair.giveUp'), giveUp, { kind: 'quiet' })

  const suspect = undoneWithoutLockout(session, loss)
  if (canSign && suspect.length > 0) {
    const remedy = remedyFor(session, suspect)
    return form(
      { text: t('repair.sign'), beside: [giveUpButton] },
      (data, showProgress) => sign(showProgress, wasThief(data) ? remedy : undefined),
      authorChoice(t('repair.who'), t('repair.thenLockOut')),
    )
  }

  // Signing the passport as it is would confirm a thief's changes, so the holder first says whether they are hers.
  const mustCheck = !loss.stored && session.news.length > 0
  const signButton = loss.stored
    ? button(t('repair.sign'), sign, { kind: 'primary' })
    : button(t('repair.confirm'), sign)

  // If the lost change has replaced the sheet, the warning above has the better way out.
  const sheetIsBest = !canSign && !revivedSheetNotice(session)

  return [
    sheetIsBest && notice('warning', t('repair.needsSheet')),
    actions(
      canSign && (mustCheck ? link(t('banner.news.link'), '#/safety') : signButton),
      (session.hasSheet || !canSign) &&
        link(t('repair.sheet'), '#/recover', { kind: sheetIsBest ? 'primary' : 'secondary' }),
      giveUpButton,
    ),
  ]
}
