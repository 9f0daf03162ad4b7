// Her answers to coalitions. Each lies in a strand of its own, which she grants to the coalition.
import { fetchCoalition } from '../../../../../registry/client/js/coalition.js'
import { answerFile, answerStrandId, readAnswer, writeAnswer } from '../../../../../registry/client/js/compare.js'
import { Refusal } from '../../../../../registry/client/js/index.js'
import { sayYes } from './answer.js'
import { currentParty, remember } from './parties.js'
import { grantsAt, revokeAll } from './permissions.js'
import { Problem } from './problem.js'
import { addStrand, deleteStrand, editStrand, filesOf, strandOf } from './vaults.js'

/** @import { Answer } from '../../../../../registry/client/js/compare.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */

/** @typedef {Awaited<ReturnType<typeof coalitionOf>>} Coalition */

/** @param {unknown} error @returns {never} */
function inWords(error) {
  if (!(error instanceof Refusal)) throw error
  throw new Problem(error.reason === 'unreachable' ? 'error.compare.away' : 'error.compare.false', {}, { cause: error })
}

/** A coalition with its checked offer and its questions. @param {Session} session @param {string} id */
export const coalitionOf = (session, id) =>
  remember(session, `coalition ${id}`, 10_000, async () => {
    const company = await currentParty(session, id)
    const found = await fetchCoalition(company, session.now()).catch(inWords)
    return { ...found, table: () => found.table().catch(inWords), company: /** @type {Required<typeof company>} */ (company) }
  })

/** The strands of her answers to a coalition, whatever its questions were. @param {Session} session @param {string} id */
export const answerStrands = (session, id) =>
  session.strands.map((d) => d.strand).filter((strand) => strand.id.endsWith(answerStrandId({ id: '' }, id)))

/** Whether the coalition counts what it reads under a grant. @param {Session} session @param {Coalition} coalition
 * @param {Permit} grant */
function counts(session, { offer, company }, { status, content, shown = [] }) {
  /** @type {(p: typeof offer.permission) => string} */
  const terms = (p) => JSON.stringify([p.class.toSorted(), p.purpose, p.terms?.s256, p.retention, p.onward])
  return status === 'live' && content.grantee.epoch === company.organisation.epoch && terms(content) === terms(offer.permission) &&
    content.exp - content.iat <= offer.days * 86400 && shown.length === offer.links.length &&
    offer.links.every(({ kind }) => shown.some((link) => link.kind === kind && link.content.exp > session.now()))
}

/**
 * Her answer, if she has one to these questions; her grants of it; and the one by which it counts.
 * @param {Session} session
 * @param {Coalition} coalition
 */
export async function membership(session, coalition) {
  const { questions, company } = coalition
  const strand = strandOf(session, answerStrandId(questions, company.id))
  if (!strand) return { grants: [] }
  const grants = (await grantsAt(session, strand.provider)).filter(({ ended, content }) =>
    !ended && content.grantee.id === company.id && content.paths.includes(strand.path))
  const file = await (await filesOf(session, strand)).get(answerFile, { most: 1025 }).catch((error) => {
    if (!['not-found', 'range'].includes(error.reason)) throw error
  })
  const answer = file ? readAnswer(questions, await file.content.text()) : undefined
  return { strand, grants, answer, grant: grants.find((grant) => counts(session, coalition, grant)) }
}

/**
 * Stores her answer. With consent, it also grants the answer, unless she has done so. It can be repeated.
 * @param {Session} session
 * @param {Coalition} coalition
 * @param {Answer} answer
 * @param {Pick<Parameters<typeof sayYes>[2], 'signer' | 'links'> & { provider: string, invitation: string }} [consent]
 */
export const giveAnswer = (session, coalition, answer, consent) =>
  session.exclusive('compare', async () => {
    const { offer, questions, company } = coalition
    const { strand: old, grants, grant } = await membership(session, coalition)
    let strand = old
    if (consent && !grant) {
      await revokeAll(session, grants)
      const { class: classes } = offer.permission
      if (strand) strand = await editStrand(session, strand, { class: classes })
      else strand = await addStrand(session,
        { id: answerStrandId(questions, company.id), provider: consent.provider, class: classes, visibility: 'granted' },
        consent.invitation)
    }
    if (!strand || (!grant && !consent)) throw new Problem('error.grant.changed')
    await (await filesOf(session, strand)).put(answerFile, new Blob([writeAnswer(questions, answer)], { type: 'application/json' }))
    if (consent && !grant) await sayYes(session, offer, { ...consent, strands: [strand], days: offer.days })
  })

/** Revokes and deletes her answers. It does not ask the coalition, which may be gone. @param {Session} session @param {string} id */
export async function withdraw(session, id) {
  for (const strand of answerStrands(session, id)) await deleteStrand(session, strand)
}
