// Ends a passport in two stages: it is closed (deactivated), and once that can no longer be undone, it can be erased.
import { cancelClosing, closePassport, deleteData, erasePassport } from '../model/leaving.js'
import { finalAt } from '../model/passport.js'
import { Problem } from '../model/problem.js'
import { actions, button, link } from '../ui/actions.js'
import { confirm } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { card, note, notice, page, paragraph, points } from '../ui/parts.js'
import { exitSession, redraw } from '../ui/router.js'
import { durationText, t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'

/** @import { ConfirmDeletion } from '../model/leaving.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

const dayMs = 86_400_000

/** @param {Context} context */
export default async function leaveScreen({ session, signal }) {
  await session.refresh()
  if (session.state === 'deactivated') return closedPage(session, signal)
  if (session.state !== 'active') throw new Problem(`error.${session.state}`)

  const wait = durationText(session.passport.recoveryWindowSeconds * 1000)
  const inProgress = session.steps.get('leave')

  const stay = async () => {
    await cancelClosing(session)
    return redraw()
  }

  return page(
    { title: t('leave.title'), lead: t('leave.lead'), back: '#/safety' },
    inProgress && notice('warning', t('leave.begun')),
    card(
      points([
        ['trash', t('leave.deletes')],
        ['lock', t(session.hasSheet ? 'leave.closes' : 'leave.closes.noSheet', { wait })],
        ['clock', t('leave.erases')],
        ['building', t('leave.copies')],
      ]),
    ),
    notice('info', t('leave.download'), ' ', h('a', { href: '#/data' }, t('tab.data'))),
    actions(
      button(t('leave.close'), (showProgress) => deleteAndClose(session, showProgress), { kind: 'danger' }),
      inProgress && button(t('leave.stay'), stay),
    ),
  )
}

/**
 * Asks before deleting folders that have changed since the deletion began.
 * @type {ConfirmDeletion}
 */
function confirmChanged(strands) {
  return confirm({
    title: t('leave.changed'),
    body: t('leave.changed.body', { folders: listOf(strands.map((id) => folderName(id))) }),
    yes: t('leave.changed.yes'),
    danger: true,
  })
}

/**
 * After confirmation, deletes the holder's data at the vaults, and then closes the passport.
 * @param {Session} session
 * @param {ShowProgress} showProgress
 * @returns {Promise<void>}
 */
async function deleteAndClose(session, showProgress) {
  const confirmed = await confirm({
    title: t('leave.confirm'),
    body: t('leave.confirm.body'),
    yes: t('leave.close'),
    danger: true,
  })
  if (!confirmed) return

  await session.askPasskey()
  showProgress(t('leave.deleting'))
  try {
    const deleted = await deleteData(session, confirmChanged)
    if (!deleted) return redraw()
  } catch (error) {
    const isRunningElsewhere = error instanceof Problem && error.key === 'error.otherTab'
    if (!session.steps.get('leave') || isRunningElsewhere) throw error

    // The deletion has begun but could not finish. The holder may close the passport anyway.
    const body = [paragraph(explain(error)), paragraph(t('leave.anyway.body'))]
    const confirmed = await confirm({
      title: t('leave.anyway'),
      body,
      yes: t('leave.anyway.yes'),
      no: t('leave.later'),
      danger: true,
    })
    if (!confirmed) return redraw()
  }

  showProgress(t('leave.closing'))
  await closePassport(session)
  await redraw()
}

/**
 * The page of a closed passport. It says until when the closing can be undone, and offers erasure after that.
 * @param {Session} session
 * @param {AbortSignal} signal
 * @returns {HTMLElement}
 */
function closedPage(session, signal) {
  const closing = session.passport.changes.at(-1)
  if (!closing) throw new Problem('error.registry.unavailable')
  const finalTime = finalAt(session.passport, closing)
  // With one second to spare.
  const remainingMs = finalTime + 1000 - session.now() * 1000
  session.onChange(redraw, signal)
  if (remainingMs <= 0) return erasePage(session)

  // Redraw just after the closing becomes final. Very long delays would overflow the timer.
  const timer = setTimeout(redraw, Math.min(remainingMs + 500, dayMs))
  signal.addEventListener('abort', () => clearTimeout(timer))

  return page(
    { title: t('leave.closed'), lead: t('leave.closed.lead') },
    card(
      points([
        ['sheet', t(session.hasSheet ? 'leave.closed.undo' : 'leave.closed.noSheet', { time: new Date(finalTime) })],
        ['clock', t('leave.closed.later')],
      ]),
    ),
    session.hasSheet && [note(t('leave.closed.grants')), actions(link(t('leave.closed.back'), '#/add-device'))],
  )
}

/** @param {Session} session */
function erasePage(session) {
  async function erase() {
    const question = { title: t('leave.erase.confirm'), body: t('leave.erase.final'), yes: t('leave.erase.button') }
    const confirmed = await confirm({ ...question, danger: true })
    if (!confirmed) return

    await session.askPasskey()
    await erasePassport(session)
    exitSession(page({ title: t('leave.erased'), lead: t('leave.erased.lead') }, actions(link(t('leave.start'), '#/'))))
  }

  return page(
    { title: t('leave.erase'), lead: t('leave.erase.lead') },
    card(
      points([
        ['trash', t('leave.erase.what')],
        ['info', t('leave.erase.stays')],
      ]),
    ),
    actions(button(t('leave.erase.button'), erase, { kind: 'danger' })),
  )
}
