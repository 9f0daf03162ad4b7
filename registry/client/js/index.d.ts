// These modules have their types in JSDoc, from which pack.mjs makes their declarations.
export * from './coalition.js'
export * from './compare.js'
export * from './device.js'
export * from './draft.js'
export * from './matching.js'
export * from './move.js'
export * from './offer.js'
export * from './qr.js'
export * from './sheet.js'
export * from './vault.js'

export type Algorithm = 'Ed25519' | 'ES256'

/** A key that signs. Its Multikey is public. */
export class Key {
  private constructor()
  readonly alg: Algorithm
  readonly multikey: string
  sign(bytes: Uint8Array): Promise<Uint8Array>
  export(): Promise<JsonWebKey>
}
export function generateKey(alg?: Algorithm): Promise<Key>
export function importKey(source: JsonWebKey | string): Promise<Key>
export function fromCryptoKeys(pair: CryptoKeyPair): Promise<Key>

export interface ListedKey {
  id: string
  key: string
  use: ('grant' | 'auth' | 'sign')[]
  retired?: number
}
export interface HiddenStrand {
  '...': string
}
export interface Passport {
  kind: 'passport'
  rotation: string[]
  keys: ListedKey[]
  strands: HiddenStrand[]
}
export interface Organisation {
  kind: 'organisation'
  rotation: string[]
  keys: ListedKey[]
  name: string
  jurisdiction: string
  roles: ('provider' | 'recipient' | 'attestor')[]
  lei?: string
  domain?: string
  endpoints?: { protocol: string; url: string }[]
  uses?: Use[]
}
export interface Use {
  purpose: string[]
  class: string[]
  /** The most that a grant may allow, such as { life: 'P397D', frequency: '4/P30D', retention: 'P90D' }. */
  max?: { life?: string; frequency?: string; retention?: string }
}
export type RecordContent = Passport | Organisation

export interface Strand {
  id: string
  provider: string
  path: string
  visibility: 'public' | 'granted'
  class?: string[]
  tags?: string[]
}
export interface Disclosure {
  text: string
  strand: Strand
  digest: string
}
export function disclose(strand: Strand): Promise<Disclosure>
export function readDisclosure(text: string): Promise<Disclosure>
export function padStrands(disclosures: { digest: string }[]): HiddenStrand[]
export function changeStrands(
  before: HiddenStrand[],
  change: { own?: Disclosure[]; added?: Disclosure[]; removed?: Disclosure[] },
): HiddenStrand[]
export function subjectOf(id: string): Promise<string>
export function strandSubject(id: string, disclosure: Disclosure): Promise<string>

/** The record that an operation follows: its identifier, and the name and number of its newest operation. */
export interface Head {
  id: string
  head: string
  seq: number
}
/** What Registry.submit takes. */
export interface Signed {
  id: string
  text: string
  type: string
  path?: string
}
export interface Operation extends Signed, Head {
  record?: RecordContent
}
export interface Statement extends Signed {
  name: string
}

/** The time of an operation in seconds since 1970, if not that of this machine. */
export interface When {
  iat?: number
}
export function create(
  key: Key,
  country: string,
  record: RecordContent,
  disclosures?: Disclosure[],
  when?: When,
): Promise<Operation>
export function update(
  key: Key,
  head: Head,
  record: RecordContent,
  disclosures?: Disclosure[],
  when?: When,
): Promise<Operation>
export function recover(
  key: Key,
  head: Head,
  undo: string,
  record: RecordContent,
  disclosures?: Disclosure[],
  when?: When,
): Promise<Operation>
export function transfer(key: Key, head: Head, to: string, record: Passport, when?: When): Promise<Operation>
export function deactivate(key: Key, head: Head, when?: When): Promise<Operation>
export function erase(key: Key, head: Head, when?: When): Promise<Operation>
export function acceptance(
  key: Key,
  keyId: string,
  says: { provider: string; passport: string; strand: string; accepted?: boolean; iat?: number },
): Promise<Statement>
export function status(
  key: Key,
  organisation: Head,
  says: { status: 'active' | 'suspended' | 'revoked'; epoch?: number; reason?: string; iat?: number },
): Promise<Statement>
export function policy(key: Key, members: object): Promise<Statement>

/** What a history proves. */
export interface Proved extends Head {
  kind: 'passport' | 'organisation'
  status: 'active' | 'deactivated' | 'erased'
  record: RecordContent
  undone: number[]
  disclosures: Disclosure[]
  /** Where the record lives. */
  country: string
  /** Where a passport is moving. */
  to?: string
  changes: Change[]
}
/** An operation of a verified history. */
export interface Change {
  name: string
  seq: number
  act: 'create' | 'update' | 'recover' | 'transfer' | 'deactivate' | 'erase'
  signer: string
  /** The registry's time, in ms. */
  time: number
  /** The record that it changed, and the record after it. */
  base: RecordContent
  record: RecordContent
  to?: string
  undone: boolean
  /** A recover may name it, if its signer is strong enough and the recovery window is not over. */
  open: boolean
}
export interface HistoryEntry {
  op: string
  seq: number
  position: number
  time: string
  undone: boolean
  operation: string
  /** Only a transfer after which the passport has arrived has these. */
  closed?: string
  arrived?: string
  arrival?: string
}
export function verifyHistory(
  id: string,
  operations: Pick<HistoryEntry, 'time' | 'operation' | 'closed' | 'arrival'>[],
  policy?: { recoveryWindowSeconds?: number },
): Promise<Proved>

export interface ShownStrand extends Strand {
  digest: string
  accepted: boolean
  /** Absent if the strand is withheld. */
  endpoints?: string[]
  withheld?: string
}
/** The answer of a registry. A deactivated or erased record has neither record nor strands. */
export interface ShownRecord extends Head {
  kind: 'passport' | 'organisation'
  status: string
  to?: string
  /** Only a resolver's answer has it. */
  proof?: { origin: string; asOf: string; stale?: boolean }
  created: string
  updated: string
  finalAt?: string
  position: number
  record?: RecordContent
  strands?: ShownStrand[]
  organisation?: {
    status: 'pending' | 'active' | 'suspended' | 'revoked'
    epoch: number
    since?: string
    reason?: string
  }
  /** The uses in record that the accreditation covers. Only an active organisation has any. */
  accreditedUses?: Use[]
  /** The last endpoints of a deactivated organisation. Only a resolver sends them. */
  lastEndpoints?: { protocol: string; url: string }[]
}
export interface Submitted {
  id: string
  op: string
  seq: number
  position: number
}
export interface Event {
  position: number
  cursor: string
  type: string
  time: string
  /** All but seals have subject and seq. */
  subject?: string
  seq?: number
  id?: string
  op?: string
  operation?: string
  statement?: string
  /** Only seals have root and epoch. */
  root?: string
  epoch?: number
}
export interface Problem {
  type?: string
  title?: string
  detail?: string
  /** A stable code that says why, such as outcome-unknown or no-leader. The list is open. */
  cause?: string
  head?: string
  country?: string
  retryAfter?: number
  /** From a resolver: a restore has lost a change that it had proved. */
  lost?: boolean
}
export interface RequestOptions {
  signal?: AbortSignal
}
export interface ReadOptions extends RequestOptions {
  consistency?: 'bounded' | 'linearizable' | 'stale'
  minIndex?: string
}
export interface OrganisationQuery {
  role?: string
  name?: string
  domain?: string
  lei?: string
  status?: string
  limit?: number
}

export class Registry {
  constructor(address: string | URL, options?: { ahead?: number; redirect?: 'follow' | 'manual' | 'error' })
  now(): number
  info(options?: RequestOptions): Promise<{
    country: string
    accreditationKeys: string[]
    policy: any
    limits: any
    [member: string]: unknown
  }>
  submit(signed: Signed, options?: RequestOptions & { bundle?: string[] }): Promise<Submitted>
  submitAll(
    operations: Operation[],
    options?: RequestOptions,
  ): Promise<(Partial<Submitted> & { status: number; problem?: Problem })[]>
  record(id: string, options?: ReadOptions): Promise<ShownRecord>
  privateStrands(id: string, country: string, key: Key, options?: ReadOptions & { earlier?: boolean }): Promise<Disclosure[]>
  bundle(id: string, options?: ReadOptions & { disclosures?: Disclosure[] }): Promise<string[]>
  published(id: string, options?: ReadOptions): Promise<string>
  records(
    ids: string[],
    options?: ReadOptions & {
      /** For how many ms a line with status 429 is asked for again. The default is 0. */
      retryFor?: number
    },
  ): Promise<{ id: string; status: number; record?: ShownRecord; problem?: Problem }[]>
  history(id: string, options?: ReadOptions): Promise<HistoryEntry[]>
  organisations(query?: OrganisationQuery, options?: ReadOptions): AsyncGenerator<ShownRecord>
  resolve(
    did: string,
    options?: ReadOptions,
  ): Promise<{ didDocument: any; didResolutionMetadata: any; didDocumentMetadata: any }>
  verified(id: string, options?: ReadOptions): Promise<ShownRecord & Proved>
  events(options?: ReadOptions & { after?: string; follow?: boolean; seals?: boolean }): AsyncGenerator<Event>
}

export class RegistryError extends Error implements Omit<Problem, 'cause'> {
  constructor(status: number, problem: Problem, options?: ErrorOptions)
  status: number
  kind?: string
  /** The problem's cause. Any other error of a write that may have been stored has it too, as outcome-unknown. */
  causeCode?: string
  type?: string
  title?: string
  detail?: string
  head?: string
  country?: string
  retryAfter?: number
  lost?: boolean
}
