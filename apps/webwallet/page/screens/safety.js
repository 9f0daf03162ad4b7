// Security: warnings, devices, and the ways to recover, move and leave.
// A passport's `rotation` keys may change it: first the recovery sheet's, if there is one, and then one for each
// device. A change leads from the record `base` to `record`. `session.news` has the changes that were made elsewhere
// and are not acknowledged yet.
import { undoable } from '../../../../registry/client/js/index.js'
import { devices, keysAboveSheet } from '../model/history.js'
import { finalAt, sheetOf } from '../model/passport.js'
import { actions, button, isBusy, link } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { lockAll } from '../ui/frame.js'
import { badge, card, collapsible, facts, list, note, notice, page, paragraph, row, section } from '../ui/parts.js'
import { navigate, redraw } from '../ui/router.js'
import { countryName, dateTime, durationText, t } from '../ui/text.js'
import { joinWithDots } from '../ui/words.js'
import { noSheetNotice } from './add-sheet.js'
import { changeList, evidenceOf } from './changes.js'
import { sheetWarnings } from './sheet-warnings.js'
import { localhostWarning } from './sign-in.js'
import { hadSheet, remedyFor } from './theft.js'

/** @import { Change } from '../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function safetyScreen({ session, host, signal }) {
  await session.refresh()
  session.onChange(() => {
    if (!isBusy()) return redraw()
  }, signal)

  const canUsePassport = session.state !== 'removed' && session.state !== 'deactivated'
  const registry = host.countries.find(({ code }) => code === session.passport.country)?.registries.join() ?? 'URL'
  const passportDetails = passportSection(session)
  const warnings = sheetWarnings(session)

  return page(
    { title: t('tab.safety') },
    await statusNotice(session, warnings.length > 0),
    warnings,
    canUsePassport && deviceList(session),
    canUsePassport && session.strands.length > 0 && backupSection(session),
    recoverySection(session, registry),
    passportDetails,
    localhostWarning(host),
  )
}

/**
 * The most urgent notice: unacknowledged changes, this device's removal, a closing, a missing sheet, or that all is
 * well.
 * @param {Session} session
 * @param {boolean} hasWarnings whether the screen warns of something else
 */
function statusNotice(session, hasWarnings) {
  if (session.state === 'removed') return removalNotice(session)
  if (session.news.length > 0) return alarm(session, session.news)
  if (session.state === 'deactivated') {
    return notice('warning', paragraph(t('leave.closed')), actions(link(t('banner.details'), '#/leave')))
  }

  const sheetNotice = noSheetNotice(session)
  if (sheetNotice) return sheetNotice
  if (session.offline || session.loss || hasWarnings) return undefined
  return notice('good', t('safety.fine'))
}

/**
 * Says that this passkey was removed. If the sheet has put another in its place, the holder has probably just picked
 * the earlier of two passkeys, and is asked for the newer one first.
 * @param {Session} session
 */
async function removalNotice(session) {
  const ownKey = session.device.rotation.multikey
  const removal = session.passport.changes.findLast(
    ({ base, record }) => base.rotation.includes(ownKey) && !record.rotation.includes(ownKey),
  )
  if (!removal) return alarm(session, session.news)

  const changes = session.news.length > 0 ? session.news : [removal]
  const wasRecovery = removal.signer === sheetOf(removal.base) || removal.act === 'recover'
  if (!wasRecovery) return alarm(session, changes)

  const askForNewer = notice(
    'warning',
    paragraph(t('safety.earlierPasskey')),
    actions(button(t('safety.newerPasskey'), lockAll, { kind: 'primary' })),
  )
  const isOwnRecovery = session.news.length === 0 && session.store.get('hers')?.includes(removal.name)
  return isOwnRecovery ? askForNewer : [askForNewer, await alarm(session, changes)]
}

/**
 * @param {Session} session
 * @param {string} registry the addresses of the passport's registry
 */
function recoverySection(session, registry) {
  return section(
    t('safety.wrong'),
    list(
      hadSheet(session) &&
        row({ icon: 'sheet', title: t('welcome.lost'), detail: t('safety.lost.detail'), href: '#/recover' }),
      row({ icon: 'clock', title: t('history.title'), detail: t('safety.history.detail'), href: '#/history' }),
    ),
    note(t('safety.watch')),
    collapsible(
      t('safety.hook'),
      note(t('safety.hook.how')),
      h('p', { class: 'code' }, `dcann passport check --registry ${registry} --hook PROGRAM ${session.id}`),
    ),
  )
}

/** @param {Session} session */
function passportSection(session) {
  const { passport, state } = session
  return section(
    t('safety.passport'),
    card(
      facts([
        [t('safety.country'), countryName(passport.country)],
        [t('sheet.number'), h('span', { class: 'code number' }, session.id)],
      ]),
    ),
    state !== 'removed' &&
      list(
        row({ icon: 'globe', title: t('move.title'), href: '#/move-country' }),
        row({ icon: 'leave', title: t('leave.title'), href: '#/leave' }),
      ),
  )
}

/**
 * Shows changes that may be a thief's, and how long the recovery sheet can still undo them.
 * @param {Session} session
 * @param {Change[]} changes
 * @returns {Promise<HTMLElement>}
 */
async function alarm(session, changes) {
  const evidence = await evidenceOf(session)
  const { passport } = session
  const now = session.now() * 1000
  // Prefer the sheet's key from before the changes, since a thief may have replaced it.
  const earlierSheetKey = sheetOf(changes[0]?.base ?? passport.record)
  const sheetKey = earlierSheetKey ?? sheetOf(passport.record) ?? ''
  const windowStart = now - passport.recoveryWindowSeconds * 1000
  const firstUndoable = undoable(passport, sheetKey, windowStart).find((change) => changes.includes(change))

  let deadlineText = t(earlierSheetKey ? 'safety.final' : 'safety.final.noSheet')
  if (firstUndoable) {
    const deadline = finalAt(passport, firstUndoable)
    deadlineText = t('safety.left', { left: durationText(deadline - now), time: new Date(deadline) })
  }

  const isRemoved = session.state === 'removed'

  const acknowledge = async () => {
    const confirmed = await confirm({
      title: t('safety.mine.title'),
      body: t('safety.mine.body'),
      yes: t('safety.mine'),
    })
    if (!confirmed) return

    session.acceptNews(changes[changes.length - 1])
    await redraw()
  }

  return notice(
    'danger',
    h('h2', null, t(isRemoved ? 'safety.removed' : 'safety.news')),
    changeList(changes, evidence, session.device.rotation.multikey),
    paragraph(deadlineText),
    actions(
      link(t('safety.notMine'), remedyFor(session, changes), { kind: 'danger' }),
      isRemoved ? link(t('safety.addAgain'), '#/add-device') : button(t('safety.mine'), acknowledge),
    ),
  )
}

/** @param {Session} session */
function backupSection(session) {
  const savedAt = session.store.get('lastCopy')

  /** @param {ShowProgress} showProgress */
  const save = async (showProgress) => {
    const { saveCopy } = await import('./copy.js')
    const strands = session.strands.map(({ strand }) => strand)
    await saveCopy(session, strands, t('data.archive'), showProgress)
    await redraw()
  }

  return section(
    t('copy.title'),
    paragraph(
      savedAt
        ? t('copy.age', { time: new Date(savedAt), age: durationText(session.now() * 1000 - savedAt) })
        : t('copy.never'),
    ),
    note(t('copy.why')),
    actions(button(t('data.download'), save, { icon: 'download' })),
  )
}

/**
 * @param {Session} session
 * @param {ReturnType<typeof devices>[number]} device
 */
function deviceRow(session, device) {
  const detail = device.time && t('safety.added', { time: new Date(device.time) })
  if (device.rotation === session.device.rotation.multikey) {
    return row({ icon: 'phone', title: t('safety.thisDevice'), detail, end: badge(t('safety.inUse'), 'good') })
  }

  const label = t('safety.remove.label', { time: device.time ? dateTime(device.time) : '' })
  const removeButton = button(t('safety.remove'), (showProgress) => removeDevice(session, device, showProgress), {
    label,
  })
  return row({ icon: 'phone', title: t('safety.otherDevice'), detail, end: session.state === 'active' && removeButton })
}

/**
 * The rows of the recovery sheet, and of any keys that outrank it.
 * @param {Session} session
 */
function sheetRows(session) {
  const title = t('safety.sheet')
  if (!session.hasSheet) return row({ icon: 'sheet', title, detail: t('safety.sheet.none'), href: '#/add-sheet' })

  /** @param {string} key */
  function added(key) {
    const change = session.passport.changes.find(({ record }) => record.rotation.includes(key))
    return change && t('safety.added', { time: new Date(change.time) })
  }

  const stronger = keysAboveSheet(session.passport)
  const detail = joinWithDots(t('safety.sheet.detail'), added(session.record.rotation[stronger.length]))
  const replace = link(t('replace.row'), '#/replace-sheet', { label: t('replace-sheet.title') })
  return [
    row({ icon: 'sheet', title, detail, end: replace }),
    stronger.map((key) =>
      row({ icon: 'warning', title: t('stronger.title'), detail: joinWithDots(t('stronger.detail'), added(key)) }),
    ),
  ]
}

/** @param {Session} session */
function deviceList(session) {
  const rows = devices(session.passport).map((device) => deviceRow(session, device))

  return section(
    t('safety.devices'),
    list(
      rows,
      sheetRows(session),
      h(
        'li',
        null,
        h('div', { class: 'row' }, button(t('safety.add'), explainAdding, { kind: 'quiet', icon: 'plus' })),
      ),
    ),
    session.device.inBrowser && notice('warning', t('passkey.inBrowser.note')),
  )
}

function explainAdding() {
  return confirm({
    title: t('safety.add'),
    body: t('safety.add.how', { address: location.host }),
    yes: t('understood'),
    no: false,
  })
}

/**
 * Removes another device's keys from the passport, and goes on to the review of the grants that it has signed.
 * @param {Session} session
 * @param {ReturnType<typeof devices>[number]} device
 * @param {ShowProgress} showProgress
 */
async function removeDevice(session, device, showProgress) {
  const question = {
    title: t('safety.remove.title'),
    body: t('safety.remove.body'),
    yes: t('safety.remove'),
    danger: true,
  }
  const confirmed = await confirm(question)
  if (!confirmed) return

  await session.askPasskey()
  showProgress(t('safety.removing'))
  const ownKeys = [session.device.grant, session.device.grantEd25519, session.device.auth.multikey]
  session.steps.begin('review')
  await session.change(({ record }) => {
    record.rotation = record.rotation.filter((key) => key !== device.rotation)
    record.keys = record.keys.filter((entry) => ownKeys.includes(entry.key) || !device.keys.includes(entry.key))
  })

  toast(t('safety.remove.done'))
  await navigate('#/review')
}
