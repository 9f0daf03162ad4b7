// The holder's answers to coalitions, which compare their members' answers to a list of questions. Each answer is
// stored in a strand of its own, which is granted to the coalition.
//
// A strand is one of the holder's data folders.
import { fetchCoalition } from '../../../../registry/client/js/coalition.js'
import { answerFile, answerStrandId, readAnswer, writeAnswer } from '../../../../registry/client/js/compare.js'
import { Refusal } from '../../../../registry/client/js/index.js'
import { grantRequest } from './answer.js'
import { currentParty, remember } from './parties.js'
import { day, grantsAt, revokeAll } from './permissions.js'
import { Problem } from './problem.js'
import { addStrand, deleteStrand, editStrand, filesOf, strandOf } from './vaults.js'

/** @import { Answer } from '../../../../registry/client/js/compare.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session } from './session.js' */

/** @typedef {Awaited<ReturnType<typeof coalitionOf>>} Coalition */

const cacheMs = 10_000
const maxAnswerBytes = 1024

/**
 * Rethrows a Refusal as a Problem with a text for the user.
 * @param {unknown} error
 * @returns {never}
 */
function throwAsProblem(error) {
  if (!(error instanceof Refusal)) throw error
  throw new Problem(error.reason === 'unreachable' ? 'error.compare.away' : 'error.compare.false', {}, { cause: error })
}

/**
 * A coalition with its checked offer and its questions.
 * @param {Session} session
 * @param {string} id
 */
export const coalitionOf = (session, id) =>
  remember(session, `coalition ${id}`, cacheMs, async () => {
    const company = await currentParty(session, id)
    const found = await fetchCoalition(company, session.now()).catch(throwAsProblem)
    return {
      ...found,
      table: () => found.table().catch(throwAsProblem),
      company: /** @type {Required<typeof company>} */ (company),
    }
  })

/**
 * The strands of the holder's answers to a coalition, whatever its questions were.
 * @param {Session} session
 * @param {string} id
 */
export const answerStrands = (session, id) =>
  session.strands
    .map((disclosure) => disclosure.strand)
    // With an empty id for the questions, only the suffix that names the coalition is left.
    .filter((strand) => strand.id.endsWith(answerStrandId({ id: '' }, id)))

/**
 * Whether the coalition counts what it reads under a grant.
 * @param {Session} session
 * @param {Coalition} coalition
 * @param {VerifiedGrant} grant
 */
function isCounted(session, { offer, company }, { status, content, shown = [] }) {
  if (status !== 'live' || content.grantee.epoch !== company.organisation.epoch) return false
  if (termsKey(content) !== termsKey(offer.permission)) return false
  if (content.exp - content.iat > offer.days * day) return false
  if (shown.length !== offer.links.length) return false

  const validKinds = shown.filter((link) => link.content.exp > session.now()).map((link) => link.kind)
  return offer.links.every(({ kind }) => validKinds.includes(kind))
}

/**
 * A string that is equal for permissions with equal terms.
 * @param {Coalition['offer']['permission']} permission
 */
function termsKey({ class: classes, purpose, terms, retention, onward }) {
  return JSON.stringify([classes.toSorted(), purpose, terms?.s256, retention, onward])
}

/**
 * Returns the holder's answer to a coalition's current questions, if any, with its strand and its grants. `grant` is
 * the one under which the coalition counts the answer.
 * @param {Session} session
 * @param {Coalition} coalition
 */
export async function membership(session, coalition) {
  const { questions, company } = coalition
  const strand = strandOf(session, answerStrandId(questions, company.id))
  if (!strand) return { grants: [] }

  const listed = await grantsAt(session, strand.provider)
  const grants = listed.filter(
    ({ ended, content }) => !ended && content.grantee.id === company.id && content.paths.includes(strand.path),
  )
  const files = await filesOf(session, strand)
  const file = await files.get(answerFile, { most: maxAnswerBytes + 1 }).catch((error) => {
    if (!['not-found', 'range'].includes(error.reason)) throw error
  })
  const answer = file ? readAnswer(questions, await file.content.text()) : undefined
  return { strand, grants, answer, grant: grants.find((grant) => isCounted(session, coalition, grant)) }
}

/**
 * Stores the holder's answer. With consent, it also grants the answer, unless she has done so. It is safe to retry.
 * @param {Session} session
 * @param {Coalition} coalition
 * @param {Answer} answer
 * @param {Pick<Parameters<typeof grantRequest>[2], 'signer' | 'links'> & { provider: string, invitation: string }} [consent]
 */
export const submitAnswer = (session, coalition, answer, consent) =>
  session.exclusive('compare', async () => {
    const { offer, questions, company } = coalition
    const { strand: old, grants, grant } = await membership(session, coalition)

    let strand = old
    // A new grant is needed: revoke those that the coalition does not count, and prepare the strand.
    if (consent && !grant) {
      await revokeAll(session, grants)
      const { class: classes } = offer.permission
      if (strand) {
        strand = await editStrand(session, strand, { class: classes })
      } else {
        const id = answerStrandId(questions, company.id)
        const { provider, invitation } = consent
        strand = await addStrand(session, { id, provider, class: classes, visibility: 'granted' }, invitation)
      }
    }

    if (!strand || (!grant && !consent)) throw new Problem('error.grant.changed')

    const files = await filesOf(session, strand)
    const content = new Blob([writeAnswer(questions, answer)], { type: 'application/json' })
    await files.put(answerFile, content)
    if (consent && !grant) await grantRequest(session, offer, { ...consent, strands: [strand], days: offer.days })
  })

/**
 * Revokes and deletes the holder's answers. It does not ask the coalition, which may be gone.
 * @param {Session} session
 * @param {string} id
 */
export async function withdraw(session, id) {
  for (const strand of answerStrands(session, id)) await deleteStrand(session, strand)
}
