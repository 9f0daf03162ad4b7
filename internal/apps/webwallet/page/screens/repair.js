// What a restore of the registry has lost, and the offer to sign it again.
import { gatherEvidence } from '../model/recent.js'
import { canRepair, repair } from '../model/repair.js'
import { actions, button, isBusy, link } from '../ui/actions.js'
import { confirm } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { list, note, notice, page, row, section } from '../ui/parts.js'
import { proceed, redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { effectsInWords, whatChanged, whenAndBy } from './changes.js'

/** @import { Change } from '../../../../../registry/client/js/index.js' */
/** @import { Loss } from '../model/loss.js' */
/** @import { Evidence } from '../model/recent.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function repairScreen({ session, host, signal }) {
  await session.refresh()
  const { loss, passport, device, known } = session
  if (!loss) {
    return page({ title: t('repair.done'), lead: t('repair.done.lead') },
      actions(button(t('continue'), proceed, { kind: 'primary' })))
  }
  session.onChange(() => isBusy() || redraw(), signal)

  // All lost changes as one. It joins the history here, so that its folders get their names.
  /** @type {Change} */
  const lost = { ...passport.changes[passport.seq], seq: -1, signer: '', act: loss.end ?? 'update', to: loss.kept?.to,
    base: loss.resumed ? passport.record : loss.backup, record: loss.wanted }
  const evidence = await gatherEvidence(host, { ...passport, changes: [...passport.changes, lost] }, device.rotation, known)

  return page({ title: t('repair.title'), lead: t('repair.lead') },
    theftAlarm(session, evidence),
    loss.kept ? lostChanges(session, loss.kept, effectsInWords(lost, evidence)) : notice('info', t('repair.elsewhere')),
    waysOn(session, loss),
    note(t('repair.meanwhile')))
}

/** @type {(session: Session, evidence: Evidence) => HTMLElement | false} */
function theftAlarm({ news, device, loss }, evidence) {
  return news.length > 0 && notice('danger',
    h('h2', null, t('safety.news')),
    h('ul', null, news.map((change) =>
      h('li', null, h('strong', null, whatChanged(change, evidence)), h('br'),
        whenAndBy(change, evidence, device.rotation.multikey)))),
    h('p', null, t('repair.theft')),
    loss?.kept && !loss.resumed && h('p', null, t('repair.replaces')))
}

/** @type {(session: Session, kept: NonNullable<Loss['kept']>, lines: string[]) => HTMLElement} */
function lostChanges(session, kept, lines) {
  const unconfirmed = kept.hadNews && !session.store.get('hers')?.includes(kept.head)
  return section(t('repair.lost'),
    list(lines.map((title) => row({ icon: 'clock', title }))),
    unconfirmed && notice('warning', t('repair.unconfirmed')))
}

/** @type {(session: Session, loss: Loss) => import('../ui/dom.js').Child} */
function waysOn(session, loss) {
  const { head, refused } = session.passport
  const able = canRepair(session, loss)

  /** @param {import('../ui/actions.js').Say} say */
  async function sign(say) {
    await session.askPasskey()
    say(t('repair.signing'))
    await repair(session, head)
    await redraw()
  }

  async function giveUp() {
    const question = { title: t('repair.giveUp'), body: t('repair.giveUp.body'), yes: t('repair.giveUp'), danger: true }
    if (!(await confirm(question))) return
    await session.giveUpLoss()
    await proceed()
  }

  // Signing the passport as it is would confirm a thief's changes, so she first says whether they are hers.
  const mustCheck = !loss.kept && session.news.length > 0
  const signButton = loss.kept ? button(t('repair.sign'), sign, { kind: 'primary' }) : button(t('repair.confirm'), sign)

  return [
    !able && notice('warning', t('repair.needsSheet')),
    actions(
      able && (mustCheck ? link(t('banner.news.link'), '#/safety') : signButton),
      (session.hasSheet || !able) && link(t('repair.sheet'), '#/recover', { kind: able ? 'secondary' : 'primary' }),
      !refused && button(t('repair.giveUp'), giveUp, { kind: 'quiet' })),
  ]
}
