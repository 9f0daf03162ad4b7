// Moves her folders from her copy, away from a vault that does not answer: the file, where to, what follows, and the result.
import { readCopy } from '../model/copy-read.js'
import { grantsIn, moveFromCopy, strandsIn } from '../model/move-copy.js'
import { unfinished } from '../model/move-state.js'
import { nameOf } from '../model/parties.js'
import { roomFor } from '../model/place.js'
import { Problem } from '../model/problem.js'
import { strandOf } from '../model/vaults.js'
import { actions, form, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, choices, field, notice, page, points } from '../ui/parts.js'
import { show } from '../ui/router.js'
import { span, t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'
import { needSheet } from './add-sheet.js'
import { endingNotice } from './copy.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'
import { amount, findingsNotices, fromChoice, grantChoice, namesOf, progressTo, someOf } from './move-parts.js'

/** @import { Copy } from '../model/copy-read.js' */
/** @import { Note } from '../model/move-state.js' */
/** @import { Session } from '../model/session.js' */

/** With again, it finishes a move whose old vault has fallen silent after the swap.
 * @param {import('../ui/router.js').Context} context */
export default async function moveCopy({ session, params: [again], signal }) {
  const head = { title: t('moveCopy.title'), back: '#/move-vault' }
  return needSheet({ session }, 'move') ?? page({ ...head, lead: t('moveCopy.lead') }, form(t('continue'), async (data, say) => {
    const file = data.get('copy')
    if (!(file instanceof File) || !file.name) throw new Problem('error.copy.none')
    const copy = await readCopy(file, session.id, (at, of) => say(t('moveCopy.checking', { at, of })))
    const open = again && (await unfinished(session)).moves.find(({ stage, inferred }) => stage === 'after' && !inferred)
    if (open) {
      const strands = open.traces.map(({ strand, other }) => ({ ...strand, ...other }))
      return show(await whatFollows(session, copy, { from: open.from, to: open.to, strands }, signal))
    }
    await session.refresh()
    const strands = strandsIn(session, copy)
    if (strands.length === 0) throw new Problem('error.copy.empty')
    const whereTo = async (/** @type {string} */ from) =>
      page({ ...head, lead: t('moveVault.lead', { vault: await nameOf(session, from) }) },
        form(t('continue'), async (data) => {
          const wanted = { from, to: chosenVault(data), strands: strands.filter((strand) => strand.provider === from) }
          show(await whatFollows(session, copy, { ...wanted, invitation: invitationIn(data) }, signal))
        }, await vaultChoice(session, t('moveVault.to'), from)))
    if (strands.every(({ provider }) => provider === strands[0].provider)) return show(await whereTo(strands[0].provider))
    show(page(head, form(t('continue'), async (data) => show(await whereTo(String(data.get('from')))),
      await fromChoice(session, strands))))
  }, field({ label: t('moveCopy.file') }, h('input', { type: 'file', name: 'copy', accept: '.zip,application/zip' }))))
}

/** @param {Session} session @param {Copy} copy @param {Omit<Note, 'keep'>} wanted @param {AbortSignal} signal */
async function whatFollows(session, copy, wanted, signal) {
  const [names, grants] = [await namesOf(session, wanted), await grantsIn(session, copy, wanted.strands, wanted.to)]
  const copied = copy.strands.filter(({ id }) => wanted.strands.some((strand) => strand.id === id))
  const room = roomFor((await Promise.all(copied.map(({ source }) => source.list()))).flat())
  const missing = copied.flatMap(({ id, missing = [] }) => missing.map((name) => `${id}/${name}`))
  const lacking = session.strands.map((d) => d.strand).filter(({ id, provider }) =>
    provider === wanted.from && !copied.some((strand) => strand.id === id))
  const out = wanted.strands.filter(({ id }) => !strandOf(session, id))
  /** @type {(key: string, strands: { id: string }[]) => HTMLElement | false} */
  const warning = (key, strands) =>
    strands.length > 0 && notice('warning', t(key, { ...names, folders: listOf(strands.map(({ id }) => folderName(id))) }))
  const begin = async (/** @type {FormData} */ data, /** @type {(text: string) => void} */ say) => {
    const strands = wanted.strands.filter((strand) => !out.includes(strand) || data.getAll('back').includes(strand.id))
    if (strands.length === 0) throw new Problem('error.copy.unticked')
    const kept = grants.movable.filter(({ name }) => data.getAll('keep').includes(name))
    const signer = kept.length > 0 ? await session.grantSigner() : undefined
    const { dropped, findings, left } =
      await moveFromCopy(session, copy, { ...wanted, strands, grants: kept }, { signer, progress: progressTo(say) })
    if (signal.aborted) return
    show(page({ title: t('moveVault.done', names) },
      notice('good', t('moveCopy.done', names)),
      left && await endingNotice(session, left),
      dropped > 0 && notice('warning', t('moveVault.dropped', { count: dropped })),
      findingsNotices(findings),
      actions(link(t('request.home'), '#/data', { kind: 'primary' }))))
  }
  const age = copy.made && { time: copy.made, age: span(session.now() * 1000 - copy.made.getTime()) }
  return page({ title: t('moveVault.confirm', names), lead: amount(copied.length, room) },
    card(points([
      ['clock', age ? t('moveCopy.age', age) : t('moveCopy.earlier')],
      ['folder', t('moveVault.copies', names)],
      ['vault', t('moveCopy.stays', names)],
    ])),
    missing.length > 0 && notice('warning', t('copy.missing', { names: someOf(missing) })),
    warning('moveCopy.incomplete', copied.filter((strand) => strand.incomplete)),
    warning('moveCopy.lacking', lacking),
    form({ text: t('moveVault.go'), beside: [link(t('cancel'), '#/data')] }, begin,
      out.length > 0 && choices({ legend: t('moveCopy.back'), name: 'back', several: true },
        out.map(({ id }) => ({ value: id, label: folderName(id) }))),
      grantChoice(session, grants, names, () => false, t('moveCopy.keep.note'))))
}
