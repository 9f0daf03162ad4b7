// Moves the holder's folders to another vault. The steps: choose the source and the destination, confirm, and see the
// result. An interrupted move can be resumed or cancelled. Its stage is "before" or "after" the passport was switched
// to the new vault, or "undone" if a recovery has reversed that switch.
import { abandon, cancel } from '../model/move-cancel.js'
import { noteOf, unfinished } from '../model/move-state.js'
import { move, survey } from '../model/move-vault.js'
import { nameOf } from '../model/parties.js'
import { actions, button, form, link } from '../ui/actions.js'
import { confirm } from '../ui/dialog.js'
import { explain } from '../ui/errors.js'
import { alertBox, card, choices, empty, list, note, notice, page, paragraph, points, row } from '../ui/parts.js'
import { go, redraw, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { folderName } from '../ui/words.js'
import { needSheet } from './add-sheet.js'
import { amount, destinationForm, findingsNotices, grantChoice, namesOf, progressTo, someOf, sourceForm } from './move-parts.js'

/** @import { Note, Unfinished } from '../model/move-state.js' */
/** @import { Agree, Offer } from '../model/move-vault.js' */
/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function moveVault({ session, signal }) {
  const { moves, silent } = await unfinished(session)
  const open = moves.find(({ inferred }) => !inferred)
  if (open) return interrupted(session, open, signal)

  const head = { title: t('moveVault.title'), back: '#/data' }
  const strands = session.strands.map(({ strand }) => strand)
const providers = [...new Set(strands.map((strand) => strand.provider))]
const notices = await Promise.all([...[...silent].map((provider) => unreachableNotice(session, provider)), ...moves.map((leftover) => leftoverNotice(session, leftover, signal))])
const fromCopyLink = list(row({ icon: 'download', href: '#/move-vault/copy', title: t('moveCopy.title'), detail: t('moveCopy.hint') }))
if (providers.length === 0) return page(head, empty('vault', paragraph(t('moveVault.none'))), fromCopyLink)

const sheetPage = needSheet({ session }, 'move')
if (sheetPage) return sheetPage
/** @param {string} from */
async function destinationStep(from) {
const lead = t('moveVault.lead', { vault: await nameOf(session, from) })
const choice = await destinationForm(session, strands, from, (wanted) => whatFollows(session, wanted, signal))
return page({ ...head, lead }, notices, choice, fromCopyLink)
}
if (providers.length === 1) return destinationStep(providers[0])
return page(head, notices, await sourceForm(session, strands, destinationStep), fromCopyLink)
}

/**
 * @param {Session} session
 * @param {string} provider
 */
async function unreachableNotice(session, provider) {
return notice('warning', t('moveVault.silent', { vault: await nameOf(session, provider) }))
}

/**
 * Points to files that an earlier move seems to have left at a vault.
 * @param {Session} session
 * @param {Unfinished} leftover
 * @param {AbortSignal} signal
 */
async function leftoverNotice(session, leftover, signal) {
const names = await namesOf(session, leftover)
const inspect = async () => show(await interrupted(session, leftover, signal))
return notice('info', paragraph(t(`moveVault.left.${leftover.stage}`, names)), actions(button(t('moveVault.look'), inspect)))
}

/**
 * Says what the move will do, and asks which grants to keep.
 * @param {Session} session
 * @param {Omit<Note, 'keep'>} wanted
 * @param {AbortSignal} signal
 */
async function whatFollows(session, wanted, signal) {
  const found = await survey(session, wanted)
const names = await namesOf(session, wanted)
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
 * Carries out the move, and shows its result.
 * @param {Session} session
 * @param {Omit<Note, 'keep'>} wanted
 * @param {FormData} data of a form with grantChoice
 * @param {Say} say
 * @param {AbortSignal} signal
 */
async function run(session, wanted, data, say, signal) {
  const plan = { ...wanted, keep: data.getAll('keep').map(String), asked: session.now() }
  const signer = plan.keep.length > 0 ? await session.grantSigner() : undefined
  const { dropped, findings, stay } = await move(session, plan, { signer, progress: progressTo(say), agree, offer })
  const names = await namesOf(session, plan)
  if (signal.aborted) return // the holder has gone on to another screen

const remainingFolders = stay.map(({ folder, damaged }) => {
const words = { ...names, folder: folderName(folder), names: someOf(damaged) }
return notice('warning', t(damaged.length > 0 ? 'moveVault.stays.damaged' : 'moveVault.stays', words))
})
  show(page({ title: t('moveVault.done', names) },
    stay.length === 0 && notice('good', t('moveVault.done.body', names)),
remainingFolders,
    dropped > 0 && notice('warning', t('moveVault.dropped', { count: dropped })),
    findingsNotices(findings),
    actions(link(t('request.home'), '#/data', { kind: 'primary' }))))
}

/** @type {Agree} */
function agree({ vault, folder, damaged }) {
  const words = { vault, folder: folderName(folder), names: someOf(damaged) }
  const body = t(damaged.length > 0 ? 'moveVault.agree.damaged' : 'moveVault.agree.final', words)
  const yes = t('moveVault.agree.yes')
const no = t('moveVault.agree.no')
  return confirm({ title: t('moveVault.agree', words), body, yes, no, danger: true })
}

/**
 * Offers to resume or cancel an interrupted move.
 * @param {Session} session
 * @param {Unfinished} open
 * @param {AbortSignal} signal
 */
async function interrupted(session, open, signal) {
  const { from, to, stage, traces, inferred } = open
  const names = await namesOf(session, open)
  const title = t(stage === 'undone' ? 'moveVault.resume.undone' : 'moveVault.resume.title')
  const head = { title, lead: t(`moveVault.${stage}`, names), back: '#/data' }
const onGiveUp = () => end(session, open, signal)

const lastPlan = noteOf(session)
const savedPlan = lastPlan?.from === from && lastPlan.to === to ? lastPlan : undefined
  const strands = traces.map(({ strand, other }) => (stage === 'after' ? { ...strand, ...other } : strand))
const notStarted = (savedPlan?.strands ?? []).filter(({ id }) => !strands.some((strand) => strand.id === id))
const wanted = { from, to, strands: [...strands, ...notStarted], invitation: savedPlan?.invitation }

  if (stage === 'undone') {
    const afterAll = button(t('moveVault.afterAll', names), async () => show(await whatFollows(session, wanted, signal)))
const fetchBack = button(t('moveVault.fetch'), onGiveUp, { kind: 'primary' })
return page(head, note(t('moveVault.undone.note', names)), actions(fetchBack, !inferred && afterAll))
}

const giveUp = button(t('moveVault.abandon'), onGiveUp)
  let found
  try {
    for (const { unreached } of traces) if (unreached) throw unreached
    found = await survey(session, wanted)
  } catch (error) {
    return page(head, alertBox(explain(error)),
      actions(button(t('again'), redraw, { kind: 'primary' }),
        stage === 'after' && link(t('moveCopy.title'), '#/move-vault/copy/again'), giveUp))
  }
/**
 * Checks the grants that the holder chose to keep, and those issued since.
 * @param {Permit} permit
 */
const ticked = ({ name, content }) => !savedPlan || savedPlan.keep.includes(name) || content.iat > (savedPlan.asked ?? Infinity)
  return page(head,
    found.final && notice('warning', t('moveVault.final', names)),
    form({ text: t('moveVault.goOn'), beside: [!inferred && giveUp] },
      (data, say) => run(session, { ...wanted, strands: found.strands }, data, say, signal),
      grantChoice(session, found, names, ticked, t('moveVault.keep.note'))))
}

/**
 * Gives a move up, or ends one that was undone.
 * @param {Session} session
 * @param {Unfinished} open
 * @param {AbortSignal} signal
 */
async function end(session, open, signal) {
  const names = await namesOf(session, open)
  const question = { title: t('moveVault.abandon.title'), yes: t('moveVault.abandon'), danger: true }
if (open.stage !== 'undone') {
const confirmed = await confirm({ ...question, body: t(`moveVault.abandon.${open.stage}`, names) })
if (!confirmed) return
}
if (open.stage === 'after') {
await abandon(session, open)
return go('#/data', { replace: true })
}

  const leave = () => confirm({ ...question, body: t('moveVault.abandon.silent', names) })
  const { done, findings } = await cancel(session, open, { offer, leave, agree })
  if (signal.aborted) return
  if (!done) return redraw()
  show(page({ title: t('moveVault.cancelled', names) }, findingsNotices(findings),
    actions(link(t('request.home'), '#/data', { kind: 'primary' }))))
}

/**
 * Asks whether to fetch or drop files that exist only at the vault that is being left.
 * @type {Offer}
 */
async function offer({ vault, folder, names, final, late }) {
  const words = { vault, folder: folderName(folder), names: someOf(names) }
  const choice = choices({ legend: t('moveVault.offer.choice'), name: 'fetch' }, ['fetch', 'drop'].map((value) =>
    ({ value, label: t(`moveVault.offer.${value}`), checked: value === 'fetch' })))
  const body = [paragraph(t(late ? 'moveVault.offer.late' : 'moveVault.offer.body', words)), choice,
    note(t('moveVault.offer.then', words)), final && notice('warning', t('deleted.final', words))]
  const confirmed = await confirm({ title: t('moveVault.offer', words), body, yes: t('continue') })
if (!confirmed) return undefined

  return choice.querySelector('[value=fetch]:checked') ? 'fetch' : 'drop'
}
