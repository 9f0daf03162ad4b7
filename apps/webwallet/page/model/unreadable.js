// Grants that a vault lists and this wallet cannot read, such as those with a member of a later release. The vault may
// enforce them, so they are shown and can be revoked. Nothing in them is verified, so they are never renewed or moved.
import { isID, isName } from '../../../../registry/client/js/form.js'
import { readGrant } from '../../../../registry/client/js/index.js'
import { gateOf, isSignedBy, provedEnd } from './parties.js'
import { Problem } from './problem.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Held } from '../../../../registry/client/js/session.js' */
/** @import { Session } from './session.js' */

/**
 * @typedef {object} Claims
 * @property {number} iat
 * @property {number} exp
 * @property {string} [replaces]
 * @property {string} [company]
 * @property {string[]} [paths]
 *
 * @typedef {Claims & { name: string, provider: string }} Unreadable
 */

/**
 * Extracts what it can from a grant's payload, without verifying anything.
 * @param {string} text
 * @returns {Claims}
 */
export function peek(text) {
  try {
    const [, payload] = text.split('.')
    const base64 = payload.replaceAll('-', '+').replaceAll('_', '/')
    const { iat, exp, replaces, grantee, paths } = JSON.parse(atob(base64))
    return {
      iat: Number(iat) || 0,
      exp: Number(exp) || 0,
      replaces,
      company: isID(grantee?.id) || grantee?.id === 'anyone' ? grantee.id : undefined,
      paths: Array.isArray(paths) && paths.every((path) => typeof path === 'string') ? paths : undefined,
    }
  } catch {
    return { iat: 0, exp: 0 }
  }
}

/**
 * A listed grant, if it cannot be read and no receipt proves its end.
 * @param {Session} session
 * @param {string} provider
 * @param {Held} held
 * @returns {Promise<Unreadable | undefined>}
 */
export async function unreadableOf(session, provider, { name, grant: text, receipt }) {
  const parsed = await readGrant(text).catch(() => undefined)
  if (parsed || !isName(name)) return undefined

  if (receipt) {
    const end = await provedEnd(session, provider, name, receipt)
    if (end) return undefined
  }
  return { ...peek(text), name, provider }
}

/**
 * Whether a grant may give access to one of these strands.
 * @param {Unreadable} grant
 * @param {Strand[]} strands
 */
export const mayCover = ({ provider, paths }, strands) =>
  strands.some((strand) => strand.provider === provider && (!paths || paths.includes(strand.path)))

/**
 * Ends a grant. If it was replaced, the receipt names its successor, which ends too.
 * @param {Session} session
 * @param {{ provider?: string, name?: string }} grant
 */
export async function revokeByName(session, { provider, name }) {
  const ended = new Set()
  while (provider && name && !ended.has(name)) {
    const gate = await gateOf(session, provider)
    const receipt = await gate.revoke(name)
    if (!(await isSignedBy(session, provider, receipt))) throw new Problem('error.grant.unsigned')

    ended.add(name)
    provider = receipt.content.provider
    name = receipt.content.successor
  }
}

/**
 * Ends those of a vault's unreadable grants that name a strand there.
 * @param {Session} session
 * @param {Unreadable[]} grants
 * @param {Strand} strand
 */
export async function revokeUnreadableOf(session, grants, strand) {
  const naming = grants.filter(({ paths }) => paths?.includes(strand.path))
  for (const grant of naming) await revokeByName(session, grant)
}
