// Safety: warnings, devices, and the ways to recover, move and leave.
import { undoable } from '../../../../../registry/client/js/index.js'
import { devices } from '../model/history.js'
import { finalAt, sheetOf } from '../model/passport.js'
import { actions, button, isBusy, link } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { badge, card, facts, list, note, notice, page, row, section } from '../ui/parts.js'
import { go, redraw } from '../ui/router.js'
import { countryName, dateTime, span, t } from '../ui/text.js'
import { dotted } from '../ui/words.js'
import { noSheetNotice } from './add-sheet.js'
import { evidenceOf, whatChanged, whenAndBy } from './changes.js'
import { localWarning } from './sign-in.js'

/** @import { Change } from '../../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */

/** Whether she has a sheet to recover with. @param {Session} session */
const hadSheet = (session) => session.hasSheet || session.sheetTaken

/** @param {import('../ui/router.js').Context} context */
export default async function safety({ session, host, signal }) {
  await session.refresh()
  const { news, state, passport } = session
  session.onChange(() => isBusy() || redraw(), signal)
  const own = session.device.rotation.multikey
  const removal = passport.changes.findLast((c) => c.base.rotation.includes(own) && !c.record.rotation.includes(own))
  const registry = host.countries.find(({ code }) => code === passport.country)?.registries.join() ?? 'URL'
  const alarming = state === 'removed' && news.length === 0 && removal ? [removal] : news

  return page({ title: t('tab.safety') },
    state === 'removed' || news.length > 0 ? await alarm(session, alarming)
      : noSheetNotice(session) || (!session.offline && !session.loss && notice('good', t('safety.fine'))),
    state !== 'removed' && deviceList(session),
    state !== 'removed' && session.strands.length > 0 && lastCopy(session),
    section(t('safety.wrong'),
      list(
        hadSheet(session) && row({ icon: 'sheet', title: t('welcome.lost'), detail: t('safety.lost.detail'), href: '#/recover' }),
        row({ icon: 'clock', title: t('history.title'), detail: t('safety.history.detail'), href: '#/history' })),
      note(t('safety.watch')),
      h('details', null,
        h('summary', null, t('safety.hook')),
        note(t('safety.hook.how')),
        h('p', { class: 'code' }, `dcann passport check --registry ${registry} --hook PROGRAM ${session.id}`))),
    section(t('safety.passport'),
      card(facts([
        [t('safety.country'), countryName(passport.country)],
        [t('sheet.number'), h('span', { class: 'code number' }, session.id)],
      ])),
      state !== 'removed' && list(
        row({ icon: 'globe', title: t('move.title'), href: '#/move-country' }),
        row({ icon: 'leave', title: t('leave.title'), href: '#/leave' }))),
    localWarning(host))
}

/** @type {(session: Session, changes: Change[]) => Promise<HTMLElement>} */
async function alarm(session, changes) {
  const evidence = await evidenceOf(session)
  const { passport } = session
  const now = session.now() * 1000
  const sheetThen = sheetOf(changes[0]?.base ?? passport.record)
  const sheet = sheetThen ?? sheetOf(passport.record) ?? ''
  const first = undoable(passport, sheet, now - passport.recoveryWindowSeconds * 1000).find((c) => changes.includes(c))
  const removed = session.state === 'removed'
  const mine = async () => {
    if (!(await confirm({ title: t('safety.mine.title'), body: t('safety.mine.body'), yes: t('safety.mine') }))) return
    session.acceptNews(changes[changes.length - 1])
    await redraw()
  }
  return notice('danger',
    h('h2', null, t(removed ? 'safety.removed' : 'safety.news')),
    h('ul', null, changes.map((c) =>
      h('li', null, h('strong', null, whatChanged(c, evidence)), h('br'),
        whenAndBy(c, evidence, session.device.rotation.multikey)))),
    h('p', null, first
      ? t('safety.left', { left: span(finalAt(passport, first) - now), time: new Date(finalAt(passport, first)) })
      : t(sheetThen ? 'safety.final' : 'safety.final.noSheet')),
    actions(
      link(t('safety.notMine'), hadSheet(session) || removed ? '#/recover' : '#/add-sheet', { kind: 'danger' }),
      removed ? link(t('safety.addAgain'), '#/add-device') : button(t('safety.mine'), mine)))
}

/** @param {Session} session */
function lastCopy(session) {
  const made = session.store.get('lastCopy')
  const save = async (/** @type {import('../ui/actions.js').Say} */ say) => {
    await (await import('./copy.js')).saveCopy(session, session.strands.map((d) => d.strand), t('data.archive'), say)
    await redraw()
  }
  return section(t('copy.title'),
    h('p', null, made ? t('copy.age', { time: new Date(made), age: span(session.now() * 1000 - made) }) : t('copy.never')),
    note(t('copy.why')),
    actions(button(t('data.download'), save, { icon: 'download' })))
}

/** @param {Session} session */
function deviceList(session) {
  const rows = devices(session.passport).map((device) => {
    const detail = device.time && t('safety.added', { time: new Date(device.time) })
    if (device.rotation === session.device.rotation.multikey)
      return row({ icon: 'phone', title: t('safety.thisDevice'), detail, end: badge(t('safety.inUse'), 'good') })
    const label = t('safety.remove.label', { time: device.time ? dateTime(device.time) : '' })
    const end = session.state === 'active' && button(t('safety.remove'), (say) => remove(session, device, say), { label })
    return row({ icon: 'phone', title: t('safety.otherDevice'), detail, end })
  })
  const listed = session.passport.changes.find((c) => c.record.rotation.includes(session.record.rotation[0]))
  const sheetAdded = listed && t('safety.added', { time: new Date(listed.time) })
  return section(t('safety.devices'),
    list(rows,
      session.hasSheet
        ? row({ icon: 'sheet', title: t('safety.sheet'), detail: dotted(t('safety.sheet.detail'), sheetAdded) })
        : row({ icon: 'sheet', title: t('safety.sheet'), detail: t('safety.sheet.none'), href: '#/add-sheet' }),
      h('li', null, h('div', { class: 'row' }, button(t('safety.add'), explainAdding, { kind: 'quiet', icon: 'plus' })))),
    session.device.inBrowser && notice('warning', t('passkey.inBrowser.note')))
}

const explainAdding = () =>
  confirm({ title: t('safety.add'), body: t('safety.add.how', { address: location.host }), yes: t('understood'), no: false })

/**
 * @param {Session} session
 * @param {ReturnType<typeof devices>[number]} device
 * @param {import('../ui/actions.js').Say} say
 */
async function remove(session, device, say) {
  const question = { title: t('safety.remove.title'), body: t('safety.remove.body'), yes: t('safety.remove'), danger: true }
  if (!(await confirm(question))) return
  await session.askPasskey()
  say(t('safety.removing'))
  const own = [session.device.grant, session.device.grantEd25519, session.device.auth.multikey]
  session.steps.begin('review')
  await session.change(({ record }) => {
    record.rotation = record.rotation.filter((key) => key !== device.rotation)
    record.keys = record.keys.filter((k) => own.includes(k.key) || !device.keys.includes(k.key))
  })
  toast(t('safety.remove.done'))
  await go('#/review')
}
