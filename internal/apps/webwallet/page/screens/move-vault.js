// Moves her folders to another vault: where to, what follows, the move itself, and one that is not finished.
import { abandon, cancel } from '../model/move-cancel.js'
import { noteOf, unfinished } from '../model/move-state.js'
import { move, survey } from '../model/move-vault.js'
import { nameOf } from '../model/parties.js'
import { actions, button, form, link } from '../ui/actions.js'
import { confirm } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { card, choices, empty, list, note, notice, page, points, row } from '../ui/parts.js'
import { go, redraw, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { folderName } from '../ui/words.js'
import { needSheet } from './add-sheet.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'
import { amount, findingsNotices, fromChoice, grantChoice, namesOf, progressTo, someOf } from './move-parts.js'

/** @import { Note, Unfinished } from '../model/move-state.js' */
/** @import { Agree, Offer } from '../model/move-vault.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function moveVault({ session, signal }) {
  const { moves, silent } = await unfinished(session)
  const open = moves.find(({ inferred }) => !inferred)
  if (open) return interrupted(session, open, signal)
  const head = { title: t('moveVault.title'), back: '#/data' }
  const strands = session.strands.map((d) => d.strand)
  const own = [...new Set(strands.map((strand) => strand.provider))]
  const above = await Promise.all([
    ...[...silent].map(async (provider) => notice('warning', t('moveVault.silent', { vault: await nameOf(session, provider) }))),
    ...moves.map(async (left) => notice('info', h('p', null, t(`moveVault.left.${left.stage}`, await namesOf(session, left))),
      actions(button(t('moveVault.look'), async () => show(await interrupted(session, left, signal)))))),
  ])
  const below = list(row({ icon: 'download', href: '#/move-vault/copy', title: t('moveCopy.title'), detail: t('moveCopy.hint') }))
  const whereTo = async (/** @type {string} */ from) =>
    page({ ...head, lead: t('moveVault.lead', { vault: await nameOf(session, from) }) }, above,
      form(t('continue'), async (data) => {
        const wanted = { from, to: chosenVault(data), strands: strands.filter((strand) => strand.provider === from) }
        show(await whatFollows(session, { ...wanted, invitation: invitationIn(data) }, signal))
      }, await vaultChoice(session, t('moveVault.to'), from)),
      below)
  if (own.length === 0) return page(head, empty('vault', h('p', null, t('moveVault.none'))), below)
  const first = needSheet({ session }, 'move')
  if (first) return first
  if (own.length === 1) return whereTo(own[0])
  return page(head, above,
    form(t('continue'), async (data) => show(await whereTo(String(data.get('from')))), await fromChoice(session, strands)), below)
}

/** @param {Session} session @param {Omit<Note, 'keep'>} wanted @param {AbortSignal} signal */
async function whatFollows(session, wanted, signal) {
  const [found, names] = [await survey(session, wanted), await namesOf(session, wanted)]
  return page({ title: t('moveVault.confirm', names), lead: amount(found.strands.length, found.room) },
    card(points([
      ['folder', t('moveVault.copies', names)],
      ['key', t('moveVault.carries')],
      ['trash', t('moveVault.deletes', names)],
      ['clock', t('moveVault.resumes')],
    ])),
    found.final && notice('warning', t('moveVault.final', names)),
    found.earlier && notice('info', t('moveVault.earlier', names)),
    form({ text: t('moveVault.go'), beside: [link(t('cancel'), '#/data')] },
      (data, say) => run(session, { ...wanted, strands: found.strands }, data, say, signal),
      grantChoice(session, found, names, () => true, t('moveVault.keep.note'))))
}

/**
 * @param {Session} session
 * @param {Omit<Note, 'keep'>} wanted
 * @param {FormData} data of a form with grantChoice
 * @param {(text: string) => void} say
 * @param {AbortSignal} signal
 */
async function run(session, wanted, data, say, signal) {
  const plan = { ...wanted, keep: data.getAll('keep').map(String), asked: session.now() }
  const signer = plan.keep.length > 0 ? await session.grantSigner() : undefined
  const { dropped, findings, stay } = await move(session, plan, { signer, progress: progressTo(say), agree, offer })
  const names = await namesOf(session, plan)
  if (signal.aborted) return // she has gone on to another screen
  show(page({ title: t('moveVault.done', names) },
    stay.length === 0 && notice('good', t('moveVault.done.body', names)),
    stay.map(({ folder, damaged }) => notice('warning', t(damaged.length > 0 ? 'moveVault.stays.damaged' : 'moveVault.stays',
      { ...names, folder: folderName(folder), names: someOf(damaged) }))),
    dropped > 0 && notice('warning', t('moveVault.dropped', { count: dropped })),
    findingsNotices(findings),
    actions(link(t('request.home'), '#/data', { kind: 'primary' }))))
}

/** @type {Agree} */
function agree({ vault, folder, damaged }) {
  const words = { vault, folder: folderName(folder), names: someOf(damaged) }
  const body = t(damaged.length > 0 ? 'moveVault.agree.damaged' : 'moveVault.agree.final', words)
  const [yes, no] = [t('moveVault.agree.yes'), t('moveVault.agree.no')]
  return confirm({ title: t('moveVault.agree', words), body, yes, no, danger: true })
}

/** @param {Session} session @param {Unfinished} open @param {AbortSignal} signal */
async function interrupted(session, open, signal) {
  const { from, to, stage, traces, inferred } = open
  const names = await namesOf(session, open)
  const title = t(stage === 'undone' ? 'moveVault.resume.undone' : 'moveVault.resume.title')
  const head = { title, lead: t(`moveVault.${stage}`, names), back: '#/data' }
  const giveUp = button(t(stage === 'undone' ? 'moveVault.fetch' : 'moveVault.abandon'), () => end(session, open, signal),
    { kind: stage === 'undone' ? 'primary' : 'secondary' })
  const last = noteOf(session)
  const own = last?.from === from && last.to === to ? last : undefined
  const strands = traces.map(({ strand, other }) => (stage === 'after' ? { ...strand, ...other } : strand))
  strands.push(...(own?.strands ?? []).filter(({ id }) => !strands.some((strand) => strand.id === id)))
  const wanted = { from, to, strands, invitation: own?.invitation }
  if (stage === 'undone') {
    const afterAll = button(t('moveVault.afterAll', names), async () => show(await whatFollows(session, wanted, signal)))
    return page(head, note(t('moveVault.undone.note', names)), actions(giveUp, !inferred && afterAll))
  }
  let found
  try {
    for (const { unreached } of traces) if (unreached) throw unreached
    found = await survey(session, wanted)
  } catch (error) {
    return page(head, h('div', { role: 'alert' }, notice('danger', explain(error))),
      actions(button(t('again'), redraw, { kind: 'primary' }),
        stage === 'after' && link(t('moveCopy.title'), '#/move-vault/copy/again'), giveUp))
  }
  /** @param {import('../model/permissions.js').Permit} grant */
  const ticked = ({ name, content }) => !own || own.keep.includes(name) || content.iat > (own.asked ?? Infinity)
  return page(head,
    found.final && notice('warning', t('moveVault.final', names)),
    form({ text: t('moveVault.goOn'), beside: [!inferred && giveUp] },
      (data, say) => run(session, { ...wanted, strands: found.strands }, data, say, signal),
      grantChoice(session, found, names, ticked, t('moveVault.keep.note'))))
}

/** Gives a move up, or ends one that was undone. @param {Session} session @param {Unfinished} open @param {AbortSignal} signal */
async function end(session, open, signal) {
  const names = await namesOf(session, open)
  const question = { title: t('moveVault.abandon.title'), yes: t('moveVault.abandon'), danger: true }
  if (open.stage !== 'undone' && !(await confirm({ ...question, body: t(`moveVault.abandon.${open.stage}`, names) }))) return
  if (open.stage === 'after') return abandon(session, open).then(() => go('#/data', { replace: true }))
  const leave = () => confirm({ ...question, body: t('moveVault.abandon.silent', names) })
  const { done, findings } = await cancel(session, open, { offer, leave, agree })
  if (signal.aborted) return
  if (!done) return redraw()
  show(page({ title: t('moveVault.cancelled', names) }, findingsNotices(findings),
    actions(link(t('request.home'), '#/data', { kind: 'primary' }))))
}

/** @type {Offer} */
async function offer({ vault, folder, names, final, late }) {
  const words = { vault, folder: folderName(folder), names: someOf(names) }
  const choice = choices({ legend: t('moveVault.offer.choice'), name: 'fetch' }, ['fetch', 'drop'].map((value) =>
    ({ value, label: t(`moveVault.offer.${value}`), checked: value === 'fetch' })))
  const body = [h('p', null, t(late ? 'moveVault.offer.late' : 'moveVault.offer.body', words)), choice,
    note(t('moveVault.offer.then', words)), final && notice('warning', t('deleted.final', words))]
  if (!(await confirm({ title: t('moveVault.offer', words), body, yes: t('continue') }))) return undefined
  return choice.querySelector('[value=fetch]:checked') ? 'fetch' : 'drop'
}
