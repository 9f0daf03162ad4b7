// Operations and statements (FORMAT.md, "Operations" and "Statements"). Each function signs one, and returns
// what Registry.submit takes. head is the record as it is now: what Registry.record, Registry.verified or a
// function here returned. The last argument of an operation can give its time, { iat: registry.now() }.
import { signText } from './jws.js'

const now = () => Math.floor(Date.now() / 1000)

async function operation(key, payload, disclosures = []) {
  const { jws, name } = await signText(key, 'dcann-op+sd-jwt', payload)
  return {
    id: payload.id ?? `did:dcann:${payload.country}:${name}`,
    head: name,
    seq: payload.seq,
    record: payload.record,
    path: '/v1/operations',
    type: 'application/sd-jwt',
    text: [jws, ...disclosures.map((d) => d.text), ''].join('~'),
  }
}

const next = (act, head, { iat = now() } = {}) => ({ v: 1, act, id: head.id, prev: head.head, seq: head.seq + 1, iat })

/** Makes a passport or an organisation. key stands in the record's rotation. */
export const create = (key, country, record, disclosures, { iat = now() } = {}) =>
  operation(key, { v: 1, act: 'create', country, seq: 0, iat, record }, disclosures)

/** Replaces the record. Disclosures that the registry holds need not be given again. */
export const update = (key, head, record, disclosures, when) =>
  operation(key, { ...next('update', head, when), record }, disclosures)

/** Undoes the operation named undo and all after it, by a stronger key than signed them. */
export const recover = (key, head, undo, record, disclosures, when) =>
  operation(key, { ...next('recover', head, when), undo, record }, disclosures)

/** Begins the move of a passport to the country to. finishMove ends it, once no key can undo this. */
export const transfer = (key, head, to, record, when) => operation(key, { ...next('transfer', head, when), to, record })

/** Ends a record. For 72 hours a stronger key can recover it. */
export const deactivate = (key, head, when) => operation(key, next('deactivate', head, when))

/** Removes what is kept of a passport that was deactivated more than 72 hours ago. */
export const erase = (key, head, when) => operation(key, next('erase', head, when))

async function statement(key, typ, path, payload, kid) {
  const { jws, name } = await signText(key, typ, { v: 1, ...payload, iat: payload.iat ?? now() }, kid)
  return { id: payload.sub, name, path, type: 'application/jwt', text: jws }
}

/**
 * A provider accepts a strand, or withdraws. keyId names key in the provider's record; strand is the digest.
 */
export const acceptance = (key, keyId, { provider, passport, strand, accepted = true, iat }) =>
  statement(
    key,
    'dcann-acceptance+jwt',
    '/v1/acceptances',
    { iss: provider, sub: passport, strand, accepted, iat },
    `${provider}#${keyId}`,
  )

/** A registry's word on an organisation, by an accreditation key. organisation is its record as it is now. */
export const status = (key, organisation, { status, epoch = 1, reason, iat }) =>
  statement(key, 'dcann-status+jwt', '/v1/statuses', {
    sub: organisation.id,
    head: organisation.head,
    status,
    epoch,
    reason,
    iat,
  })

/** A registry's policy, by an accreditation key of the one before. Its operator puts the text in force. */
export const policy = (key, members) => statement(key, 'dcann-policy+jwt', undefined, members)
