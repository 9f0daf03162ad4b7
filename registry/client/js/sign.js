// Operations and statements (FORMAT.md, "Operations" and "Statements"). Each function signs one, and returns
// what Registry.submit takes. head is the record as it is now: what Registry.record, Registry.verified or a
// function here returned. The last argument of an operation can give its time, { iat: registry.now() }.
import { signText, unsent } from './jws.js'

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

// Two acceptances with the same claims and second are one statement, which a registry applies only once.
let recent = { second: 0, strands: new Map() } // the values of accepted that each strand has had in this second

const nextSecond = () => new Promise((resolve) => setTimeout(resolve, 1000 - (Date.now() % 1000)))

/**
 * Returns the current time. It first waits if the strand would return to a value that it has had in this second.
 * @param {string} strand
 * @param {boolean} accepted
 */
async function unusedSecond(strand, accepted) {
  if (recent.second !== now()) recent = { second: now(), strands: new Map() }
  const values = recent.strands.get(strand) ?? []
  if (values.includes(accepted) && values.at(-1) !== accepted) {
    await nextSecond()
    return unusedSecond(strand, accepted)
  }
  recent.strands.set(strand, [...values, accepted])
  return recent.second
}

/**
 * A provider accepts a strand, or withdraws. keyId names key in the provider's record; strand is the digest.
 */
export async function acceptance(key, keyId, { provider, passport, strand, accepted = true, iat }) {
  const payload = { iss: provider, sub: passport, strand, accepted, iat: iat ?? (await unusedSecond(strand, accepted)) }
  const signed = await statement(key, 'dcann-acceptance+jwt', '/v1/acceptances', payload, `${provider}#${keyId}`)
  if (iat === undefined) {
    unsent.set(signed, () => nextSecond().then(() => acceptance(key, keyId, { provider, passport, strand, accepted })))
  }
  return signed
}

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
