// Identity links: an attestor's signed statements about the holder, stored as files in a strand of their own. The
// screens call one a confirmed identity.
//
// A strand is one of the holder's data folders.
import { readAttestation, Refusal, showClaims, verifyAttestation } from '../../../../registry/client/js/index.js'
import { keyringOf, lookUpParty } from './parties.js'
import { day, isLinkStrand, linkStrandId } from './permissions.js'
import { Problem } from './problem.js'
import { addStrand, filesOf, strandOf } from './vaults.js'

/** @import { Attestation } from '../../../../registry/client/js/attestation.js' */
/** @import { VerifiedGrant } from './permissions.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Link
 * @property {string} file
 * @property {string} status good, ending, unreadable, unproved, or the reason of verifyAttestation
 * @property {Attestation} [attestation] set only if its attestor has signed it for this passport
 * @property {string} attestor the name in the registry, or ''
 *
 * @typedef {Link & { attestation: Attestation }} UsableLink
 * @typedef {{ provider: string, invitation?: string }} Home the vault for the holder's first link
 */

const maxFiles = 64
const maxBytes = 16384
const expiryWarning = 14 * day

/**
 * The strand with the holder's links, if she has one.
 * @param {Session} session
 */
export const linkStrand = (session) => session.strands.map((disclosure) => disclosure.strand).find(isLinkStrand)

/**
 * @param {Link} link
 * @returns {link is UsableLink}
 */
export const isUsable = (link) => link.status === 'good' || link.status === 'ending'

const reasonsWithText = [
  'invalid',
  'too-large',
  'false-link',
  'not-yours',
  'attestor-inactive',
  'not-yet-valid',
  'link-expired',
  'no-login',
  'other-kind',
  'foreign-redirect',
  'foreign-login',
  'login-denied',
  'login-failed',
  'account-linked',
]

/**
 * Rethrows a Refusal as a Problem with a text about identity links. The default texts speak of a vault.
 * @param {unknown} error
 * @returns {never}
 */
export function throwLinkProblem(error) {
  if (!(error instanceof Refusal)) throw error
  const reason = reasonsWithText.includes(error.reason) ? error.reason : 'unreachable'
  throw new Problem(`error.link.${reason}`, {}, { cause: error })
}

/**
 * Reads an attestation as people save or paste it.
 * @param {Blob | string} saved
 */
export async function parseAttestation(saved) {
  const blob = new Blob([saved])
  if (blob.size > maxBytes) throw new Problem('error.link.too-large')

  const raw = await blob.text()
  const text = raw
    .replace(/[\s\p{Cc}\p{Cf}\ufffd]/gu, '') // without zero bytes and the byte order mark, UTF-16 reads as ASCII
    .replace(/^["'<“„‘]+|["'>”“’]+$/g, '') // surrounding quotes
  return readAttestation(text).catch(throwLinkProblem)
}

/**
 * Throws a Refusal unless an attestation is valid for this passport now.
 * @param {Session} session
 * @param {Attestation} attestation
 */
export async function checkLink(session, attestation) {
  const { iss } = attestation.content
  const attestor = await lookUpParty(session, iss)

  /** @param {{ fresh: boolean }} options */
  async function verify({ fresh }) {
    const keyring = attestor.record ? await keyringOf(session, iss, fresh) : []
    await verifyAttestation(attestation, { passport: session.id, attestor, keyring, now: session.now() })
  }

  await verify({ fresh: false }).catch((error) => {
    if (error.reason !== 'false-link') throw error
    return verify({ fresh: true }) // the attestor may have a new key
  })
}

/**
 * @param {Session} session
 * @param {Attestation} attestation
 */
async function statusOf(session, attestation) {
  try {
    await checkLink(session, attestation)
  } catch (error) {
    return error instanceof Refusal ? error.reason : 'unproved'
  }
  return attestation.content.exp - session.now() < expiryWarning ? 'ending' : 'good'
}

/**
 * @param {Session} session
 * @param {string} file
 * @param {Blob} content
 * @returns {Promise<Link>}
 */
async function readLink(session, file, content) {
  const attestation = await parseAttestation(content).catch(() => undefined)
  if (!attestation) return { file, status: 'unreadable', attestor: '' }

  const status = await statusOf(session, attestation)
  const signed = ['good', 'ending', 'link-expired', 'not-yet-valid'].includes(status)
  const issuer = await lookUpParty(session, attestation.content.iss).catch(() => undefined)
  const attestor = issuer?.record?.name ?? ''
  return { file, status, attestor, attestation: signed ? attestation : undefined }
}

/**
 * All identity links, the latest expiry first.
 * @param {Session} session
 */
export async function listLinks(session) {
  const strand = linkStrand(session)
  if (!strand) return []

  const place = await filesOf(session, strand)
  const listing = await place.list()
  const files = listing.files.filter(({ name }) => name.endsWith('.sd-jwt')).slice(0, maxFiles)
  const links = await Promise.all(
    files.map(async ({ name, size }) => {
      if (size > maxBytes) return readLink(session, name, new Blob()) // shown as unreadable
      const { content } = await place.get(name)
      return readLink(session, name, content)
    }),
  )
  return links.sort((a, b) => (b.attestation?.content.exp ?? 0) - (a.attestation?.content.exp ?? 0))
}

/**
 * The name of an attestation's file. There is one for each kind and attestor.
 * @param {Attestation} attestation
 */
export const fileOf = ({ kind, content }) => `${kind}-${content.iss.slice(-16)}.sd-jwt`

/**
 * Verifies an attestation and stores it, replacing an earlier one of the same kind and attestor. It is safe to retry.
 * @param {Session} session
 * @param {Attestation} attestation
 * @param {Home} [home]
 */
export async function storeLink(session, attestation, home) {
  await checkLink(session, attestation).catch(throwLinkProblem)
  await session.refresh() // another tab or device may have made the strand

  const name = fileOf(attestation)
  const links = await listLinks(session)
  const old = links.find((link) => link.file === name)
  if (old && isUsable(old) && old.attestation.content.iat > attestation.content.iat) {
    throw new Problem('error.link.older')
  }

  let strand = linkStrand(session)
  if (!strand) {
    if (strandOf(session, linkStrandId)) throw new Problem('error.link.taken')
    const provider = home?.provider ?? session.store.get('vault') ?? session.strands[0]?.strand.provider
    if (!provider) throw new Problem('error.form.vault')
    strand = await addStrand(session, { id: linkStrandId, provider, visibility: 'granted' }, home?.invitation)
  }

  const files = await filesOf(session, strand)
  await files.put(name, new Blob([attestation.text], { type: 'application/dc+sd-jwt' }))
  return name
}

/**
 * @param {Session} session
 * @param {Link} link
 */
export async function removeLink(session, { file }) {
  const strand = linkStrand(session)
  if (!strand) return
  const files = await filesOf(session, strand)
  await files.delete(file)
}

/**
 * The links for the successor of a grant: the holder's present ones of the same attestors, with the same claims. It is
 * undefined if one has ended, is removed, or says something else now, since she has not agreed to show that.
 * @param {VerifiedGrant} grant
 * @param {Link[]} links
 */
export function linksForSuccessor({ shown = [] }, links) {
  const usable = links.filter(isUsable)
  const texts = []
  for (const old of shown) {
    const present = usable.find((link) => link.file === fileOf(old))?.attestation
    if (!present || present.content.assurance !== old.content.assurance) return undefined

    const claims = Object.keys(old.claims)
    const unchanged = claims.every((claim) => canonical(present.claims[claim]) === canonical(old.claims[claim]))
    if (!unchanged) return undefined
    texts.push(showClaims(present, claims))
  }
  return texts
}

/**
 * A claim's value as a string that does not depend on the order of its members.
 * @param {unknown} value
 */
function canonical(value) {
  if (typeof value !== 'object') return JSON.stringify(value)
  return JSON.stringify(Object.entries(value ?? {}).sort())
}
