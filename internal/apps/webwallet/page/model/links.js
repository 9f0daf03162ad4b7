// Her identity links, as files in a strand of their own. The screens call one a confirmed identity.
import { readAttestation, Refusal, showClaims, verifyAttestation } from '../../../../../registry/client/js/index.js'
import { keyringOf, party } from './parties.js'
import { day, isLinkStrand, linkStrandId } from './permissions.js'
import { Problem } from './problem.js'
import { addStrand, filesOf, strandOf } from './vaults.js'

/** @import { Attestation } from '../../../../../registry/client/js/attestation.js' */
/** @import { Permit } from './permissions.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Link
 * @property {string} file
 * @property {string} status good, ending, unreadable, unproved, or the reason of verifyAttestation
 * @property {Attestation} [attestation] none unless its attestor has signed it for her
 * @property {string} attestor the name in the registry, or ''
 *
 * @typedef {Link & { attestation: Attestation }} Usable
 * @typedef {{ provider: string, invitation?: string }} Home the vault for her first link
 */

const [mostFiles, mostBytes, warning] = [64, 16384, 14 * day]

/** The strand with her links, if she has one. @param {Session} session */
export const linkStrand = (session) => session.strands.map((d) => d.strand).find(isLinkStrand)

/** @param {Link} link @returns {link is Usable} */
export const isUsable = (link) => link.status === 'good' || link.status === 'ending'

const reasons = ['invalid', 'too-large', 'false-link', 'not-yours', 'attestor-inactive', 'not-yet-valid', 'link-expired',
  'no-login', 'other-kind', 'foreign-redirect', 'foreign-login', 'login-denied', 'login-failed', 'account-linked']

/** Gives the refusal of an attestor or an attestation its own words, since those for other refusals speak of a vault.
 * @param {unknown} error @returns {never} */
export function inLinkWords(error) {
  if (!(error instanceof Refusal)) throw error
  const reason = reasons.includes(error.reason) ? error.reason : 'unreachable'
  throw new Problem(`error.link.${reason}`, {}, { cause: error })
}

/** Reads an attestation as people save or paste it. @param {Blob | string} saved */
export async function readSaved(saved) {
  const blob = new Blob([saved])
  if (blob.size > mostBytes) throw new Problem('error.link.too-large')
  // Without zero bytes and the byte order mark, UTF-16 reads as ASCII.
  const text = (await blob.text()).replace(/[\s\p{Cc}\p{Cf}\ufffd]/gu, '').replace(/^["'<“„‘]+|["'>”“’]+$/g, '')
  return readAttestation(text).catch(inLinkWords)
}

/** Throws a Refusal unless an attestation counts for her now. @param {Session} session @param {Attestation} attestation */
export async function checkLink(session, attestation) {
  const { iss } = attestation.content
  const attestor = await party(session, iss)
  const verify = async (/** @type {boolean} */ fresh) => verifyAttestation(attestation,
    { passport: session.id, attestor, keyring: attestor.record ? await keyringOf(session, iss, fresh) : [], now: session.now() })
  await verify(false).catch((error) => (error.reason === 'false-link' ? verify(true) : Promise.reject(error)))
}

/** @param {Session} session @param {string} file @param {Blob} content @returns {Promise<Link>} */
async function judge(session, file, content) {
  const attestation = await readSaved(content).catch(() => undefined)
  if (!attestation) return { file, status: 'unreadable', attestor: '' }
  const { iss, exp } = attestation.content
  const status = await checkLink(session, attestation).then(
    () => (exp - session.now() < warning ? 'ending' : 'good'),
    (error) => (error instanceof Refusal ? error.reason : 'unproved'))
  const signed = ['good', 'ending', 'link-expired', 'not-yet-valid'].includes(status)
  const attestor = (await party(session, iss).catch(() => undefined))?.record?.name ?? ''
  return { file, status, attestor, attestation: signed ? attestation : undefined }
}

/** All her links; that which lasts longest comes first. @param {Session} session */
export async function listLinks(session) {
  const strand = linkStrand(session)
  if (!strand) return []
  const place = await filesOf(session, strand)
  const files = (await place.list()).files.filter(({ name }) => name.endsWith('.sd-jwt')).slice(0, mostFiles)
  const links = await Promise.all(files.map(async ({ name, size }) =>
    judge(session, name, size > mostBytes ? new Blob() : (await place.get(name)).content)))
  return links.sort((a, b) => (b.attestation?.content.exp ?? 0) - (a.attestation?.content.exp ?? 0))
}

/** @param {Attestation} attestation */
export const fileOf = ({ kind, content }) => `${kind}-${content.iss.slice(-16)}.sd-jwt`

/**
 * Checks an attestation, and keeps it in the place of an earlier one of its kind and attestor. It can be repeated.
 * @param {Session} session
 * @param {Attestation} attestation
 * @param {Home} [home]
 */
export async function keepLink(session, attestation, home) {
  await checkLink(session, attestation).catch(inLinkWords)
  await session.refresh() // another tab or device may have made the strand
  const name = fileOf(attestation)
  const old = (await listLinks(session)).find((link) => link.file === name)
  if (old && isUsable(old) && old.attestation.content.iat > attestation.content.iat) throw new Problem('error.link.older')
  let strand = linkStrand(session)
  if (!strand && strandOf(session, linkStrandId)) throw new Problem('error.link.taken')
  const provider = home?.provider ?? session.store.get('vault') ?? session.strands[0]?.strand.provider
  if (!strand && !provider) throw new Problem('error.form.vault')
  strand ??= await addStrand(session, { id: linkStrandId, provider, visibility: 'granted' }, home?.invitation)
  await (await filesOf(session, strand)).put(name, new Blob([attestation.text], { type: 'application/dc+sd-jwt' }))
  return name
}

/** @param {Session} session @param {Link} link */
export async function removeLink(session, { file }) {
  const strand = linkStrand(session)
  if (strand) await (await filesOf(session, strand)).delete(file)
}

/**
 * The links for the successor of a grant: her present ones of the same attestors, with the same claims. It is undefined if one
 * has ended, is removed, or says something else now, since she has not agreed to show that.
 * @param {Permit} grant
 * @param {Link[]} links
 */
export function presentLinks({ shown = [] }, links) {
  const canon = (/** @type {unknown} */ value) =>
    JSON.stringify(typeof value === 'object' ? Object.entries(value ?? {}).sort() : value)
  const texts = shown.flatMap((old) => {
    const present = links.filter(isUsable).find((link) => link.file === fileOf(old))?.attestation
    const claims = Object.keys(old.claims)
    const same = present?.content.assurance === old.content.assurance &&
      claims.every((claim) => canon(present.claims[claim]) === canon(old.claims[claim]))
    return same ? [showClaims(present, claims)] : []
  })
  return texts.length === shown.length ? texts : undefined
}
