// Moves her folders to another vault: where to, what follows, the move itself, and one that was interrupted.
import { abandon, move, survey, swapped, unfinished } from '../model/move-vault.js'
import { nameOf } from '../model/parties.js'
import { actions, button, form, link } from '../ui/actions.js'
import { confirm } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, choices, empty, note, notice, page, points } from '../ui/parts.js'
import { go, redraw, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { dotted, ending, folderName, granteeName, listOf, sharedIn, size } from '../ui/words.js'
import { chosenVault, invitationIn, vaultChoice } from './folder-form.js'

/** @import { Plan } from '../model/move-vault.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function moveVault({ session, signal }) {
  const plan = unfinished(session)
  if (plan) return interrupted(session, plan, signal)
  const head = { title: t('moveVault.title'), back: '#/data' }
  const strands = session.strands.map((d) => d.strand)
  const own = [...new Set(strands.map((strand) => strand.provider))]
  const whereTo = async (/** @type {string} */ from) =>
    page({ ...head, lead: t('moveVault.lead', { vault: await nameOf(session, from) }) },
      form(t('continue'), async (data) => show(await whatFollows(session, from, chosenVault(data), invitationIn(data), signal)),
        await vaultChoice(session, t('moveVault.to'), from)))
  if (own.length === 0) return page(head, empty('vault', h('p', null, t('moveVault.none'))))
  if (own.length === 1) return whereTo(own[0])
  return page(head, form(t('continue'), async (data) => show(await whereTo(String(data.get('from')))),
    choices({ legend: t('moveVault.from'), name: 'from' }, await Promise.all(own.map(async (value, i) => ({
      value, label: await nameOf(session, value), checked: i === 0,
      detail: listOf(strands.filter((strand) => strand.provider === value).map((strand) => folderName(strand.id))),
    }))))))
}

/** @param {Session} session @param {{ from: string, to: string }} plan */
const namesOf = async (session, { from, to }) => ({ from: await nameOf(session, from), to: await nameOf(session, to) })

/** @param {Session} session @param {string} from @param {string} to @param {string} invitation @param {AbortSignal} signal */
async function whatFollows(session, from, to, invitation, signal) {
  const { strands, files, movable, ending: count } = await survey(session, from)
  const names = await namesOf(session, { from, to })
  const amount = dotted(t('moveVault.folders', { count: strands.length }), t('moveVault.files', { count: files.length }),
    size(files.reduce((sum, file) => sum + file.size, 0)))
  const begin = (/** @type {FormData} */ data, /** @type {(text: string) => void} */ say) =>
    run(session, { from, to, strands, invitation, keep: data.getAll('keep').map(String) }, say, signal)
  return page({ title: t('moveVault.confirm', names), lead: amount },
    card(points([
      ['folder', t('moveVault.copies', names)],
      ['key', t('moveVault.carries')],
      ['trash', t('moveVault.deletes', names)],
      ['clock', t('moveVault.resumes')],
    ])),
    count > 0 && notice('warning', t('moveVault.ending', { count })),
    form({ text: t('moveVault.go'), beside: [link(t('cancel'), '#/data')] }, begin,
      movable.length > 0 && [
        choices({ legend: t('moveVault.keep'), name: 'keep', several: true }, movable.map((grant) => ({
          value: grant.name, label: granteeName(grant), checked: true,
          detail: dotted(sharedIn(session, grant), ending(grant)),
        }))),
        note(t('moveVault.keep.note')),
      ]))
}

/** @param {Session} session @param {Plan} plan @param {(text: string) => void} say @param {AbortSignal} signal */
async function run(session, plan, say, signal) {
  const signer = plan.keep.length > 0 ? await session.grantSigner() : undefined
  const { dropped, conflicts } = await move(session, plan, {
    signer,
    progress: (step, { folder = '', ...more } = {}) =>
      say(t(`moveVault.step.${step}`, { ...more, folder: folderName(String(folder)) })),
  })
  const names = await namesOf(session, plan)
  if (signal.aborted) return // she has gone on to another screen
  show(page({ title: t('moveVault.done', names) },
    notice('good', t('moveVault.done.body', names)),
    dropped > 0 && notice('warning', t('moveVault.dropped', { count: dropped })),
    conflicts.length > 0 && notice('warning', t('moveVault.conflicts', { names: listOf(conflicts) })),
    actions(link(t('request.home'), '#/data', { kind: 'primary' }))))
}

/** @param {Session} session @param {Plan} plan @param {AbortSignal} signal */
async function interrupted(session, plan, signal) {
  const names = await namesOf(session, plan)
  const stage = swapped(session, plan) ? 'after' : 'before'
  return page({ title: t('moveVault.resume'), lead: t(`moveVault.${stage}`, names), back: '#/data' },
    actions(
      button(t('moveVault.goOn'), (say) => (unfinished(session) ? run(session, plan, say, signal) : redraw()),
        { kind: 'primary' }),
      button(t('moveVault.abandon'), async () => {
        const body = t(`moveVault.abandon.${stage}`, names)
        if (!(await confirm({ title: t('moveVault.abandon.title'), body, yes: t('moveVault.abandon'), danger: true }))) return
        await abandon(session)
        await go('#/data', { replace: true })
      })))
}
