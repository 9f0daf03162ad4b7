// The state of an unlocked wallet: the passport, its strands, and this device's keys. It keeps them up to date, and
// signs changes to the passport.
//
// A strand is one of the holder's data folders. The passport lists only a strand's digest; its disclosure has the
// details.
import { Draft, likelyDecoy, readDisclosure, update } from '../../../../registry/client/js/index.js'
import { grantKeyOf } from './grant-key.js'
import { detectLoss, firstUnseen, lacksHeadOf, revivedSheet } from './loss.js'
import { usePasskey } from './passkey.js'
import {
  askHost,
  commit,
  displacesSheet,
  finalAt,
  isRegistryError,
  maxStoredChanges,
  readPassport,
  resend,
  sheetOf,
} from './passport.js'
import { isOutage, Problem } from './problem.js'
import { Steps, Store } from './store.js'

/** @import { Change, Disclosure, Key, ListedKey } from '../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */
/** @import { Device } from './passkey.js' */
/** @import { Passport } from './passport.js' */

/** @typedef {{ id: string, keyId: string, key: Key }} Signer */
/**
 * @typedef {(strands: Disclosure[]) => Promise<boolean>} AskComplete asks the holder whether these are all her strands
 */

const watchInterval = 15_000

/** @param {ListedKey} key */
const isGrantKey = (key) => key.use.includes('grant')

/** @param {ListedKey[]} keys */
function uniqueKeys(keys) {
  const byIdentity = new Map(keys.map((listed) => [listed.id + listed.key, listed]))
  return [...byIdentity.values()]
}

export class Session {
  /** @type {Passport} without changes while offline */
  passport = /** @type {any} */ (undefined)
  /** @type {Disclosure[]} of the holder's strands, past ones too */
  known = []
  /** @type {ListedKey[]} every key for grants that the history has listed. Several may have had one id */
  grantKeys = []
  /** The registry is unreachable. The last known passport is used, so that grants can still be revoked. */
  offline = false

  /**
   * @type {import('./loss.js').Loss | undefined} what a restore of the registry has lost, until the holder has repaired
   *   it
   */
  loss

  /** The registry has listed the private strands for the current head, so those from other devices are known. */
  strandsListed = false

  /** The passport was made in this visit. */
  isNew = false

  /** @type {Promise<unknown> | undefined} the retry of pending revocations that began when the wallet was opened */
  retrying

  #askComplete
  #listedDigests = new Set() // the digests of the private strands that the registry has listed
  #confirmedComplete = false // the holder has confirmed that this list is complete
  #events = new EventTarget()
  #closed = new AbortController()

  /**
   * @param {Host} host
   * @param {Device} device
   * @param {AskComplete} askComplete
   */
  static async open(host, device, askComplete) {
    const session = new Session(host, device, askComplete)
    await resend(host, device.id).catch(() => {})
    await session.refresh().catch((error) => {
      if (error.key === 'error.erased') session.store.clear()
      if (!isRegistryError(error, 'not-found')) throw error
      throw new Problem(
        session.store.get('passport') ? 'error.lost.whole' : 'error.passkey.unfinished',
        {},
        { cause: error },
      )
    })

    const { changes, record, seq } = session.passport
    const records = [session.record, ...changes.map((change) => change.record)]
    const wasEverListed = records.some(({ rotation }) => rotation.includes(device.rotation.multikey))
    if (!session.loss && !wasEverListed) {
      const isEmpty = seq === 0 && record.keys.length === 0
      throw new Problem(isEmpty ? 'error.passkey.unfinished' : 'error.passkey.unlisted')
    }

    const settings = new Store('settings')
    settings.set('passport', device.id)
    if (settings.get('begun') === device.id) settings.remove('begun')
    return session
  }

  /**
   * @param {Host} host
   * @param {Device} device
   * @param {AskComplete} askComplete
   */
  constructor(host, { grant, grantEd25519 = grant, ...device }, askComplete) {
    this.host = host
    this.id = device.id
    /** The keys for grants are not kept: the passkey gives them for each grant. */
    this.device = { ...device, grant: grant.multikey, grantEd25519: grantEd25519.multikey }
    this.store = new Store(device.id)
    this.steps = new Steps(this.store)
    this.#askComplete = askComplete
  }

  /** The current record. During a loss it is the one from before, by which the vaults still accept revocations. */
  get record() {
    return this.loss?.wanted ?? this.passport.record
  }

  /** Whether the passport has a recovery sheet: a key that is stronger than this passkey. */
  get hasSheet() {
    const sheet = sheetOf(this.record)
    return sheet !== undefined && sheet !== this.device.rotation.multikey
  }

  /** Whether the recovery sheet was removed so recently that it can still undo that. */
  get sheetTaken() {
    if (this.hasSheet) return false
    const deviceKey = this.device.rotation.multikey
    return this.passport.changes.some(
      (change) => !change.undone && displacesSheet(change, deviceKey) && this.#canBeUndone(change),
    )
  }

  /** @param {Change} change */
  #canBeUndone(change) {
    return finalAt(this.passport, change) > this.now() * 1000
  }

  /** The disclosures of the current strands, sorted by id. */
  get strands() {
    const digests = new Set(this.record.strands.map((entry) => entry['...']))
    return this.known
      .filter((disclosure) => digests.has(disclosure.digest))
      .sort((a, b) => a.strand.id.localeCompare(b.strand.id))
  }

  /** The state of the passport, as this device sees it. */
  get state() {
    if (this.loss) return 'lost'
    const { record, status, closed, to } = this.passport
    if (!record.rotation.includes(this.device.rotation.multikey)) return 'removed'
    if (status !== 'active') return 'deactivated'
    if (closed) return 'between' // its old country has closed it, and the new one does not have it yet
    if (to) return 'leaving'
    return 'active'
  }

  /** The registry's time in seconds. The clock of the holder's device may be wrong. */
  now() {
    return this.host.registry(this.passport.country).now()
  }

  /** The changes that were made elsewhere, and that the holder has not confirmed. */
  get news() {
    // 'seen' is the last reviewed seq. 'made' and 'hers' name the holder's own and confirmed changes.
    const seen = this.store.get('seen') ?? Infinity
    const made = [...(this.store.get('made') ?? []), ...(this.store.get('hers') ?? [])]
    return this.passport.changes.filter((change) => change.seq > seen && !change.undone && !made.includes(change.name))
  }

  /** @param {Change} last the newest change that the holder has looked at */
  acceptNews(last) {
    const accepted = this.news.filter((change) => change.seq <= last.seq).map((change) => change.name)
    this.store.append('hers', accepted, maxStoredChanges)
    this.store.set('seen', last.seq)
  }

  /**
   * Initialises `news` in a new browser, with the changes that can still be undone and that another key has signed or
   * that remove the sheet.
   */
  #initNews() {
    const { changes, seq } = this.passport
    const deviceKey = this.device.rotation.multikey
    const deviceAddedAt = changes.findIndex((change) => change.record.rotation.includes(deviceKey))
    if (deviceAddedAt < 0) return

    const isOwn = (/** @type {Change} */ change) => change.signer === deviceKey && !displacesSheet(change, deviceKey)
    const firstForeignChange = changes.find(
      (change) => change.seq > deviceAddedAt && !isOwn(change) && this.#canBeUndone(change),
    )
    const ownNames = changes.filter(isOwn).map((change) => change.name)
    this.store.append('made', ownNames)
    this.store.set('seen', firstForeignChange ? firstForeignChange.seq - 1 : seq)
  }

  /** Reads the passport and its strands again. */
  async refresh() {
    try {
      await this.#adopt(await readPassport(this.host, this.id))
    } catch (error) {
      if (!isOutage(error) && !isRegistryError(error, 'suspended')) throw error
      await this.#goOffline(error)
    }
  }

  /**
   * Adopts a passport that was just read, and checks it for lost changes.
   * @param {Passport} passport
   */
  async #adopt(passport) {
    // A change may have overtaken a slow read. Only a read that begins after it can show that it is lost.
    const stored = this.store.get('passport') ?? this.passport
    if (lacksHeadOf(passport, stored)) passport = await readPassport(this.host, this.id)

    const deviceKey = this.device.rotation.multikey
    const loss = detectLoss(passport, stored, deviceKey)
    if (lacksHeadOf(passport, stored)) {
      this.#rewindNews(passport, stored)
      const revived = revivedSheet(passport, stored, deviceKey)
      if (revived) this.store.set('revivedSheet', revived) // the warning outlasts the stored passport
    }

    if (loss) await this.#adoptWithLoss(passport, loss)
    else await this.#adoptIntact(passport)
  }

  /**
   * Marks as unseen the changes that have reused the sequence numbers of lost ones.
   * @param {Passport} passport
   * @param {Passport} stored
   */
  #rewindNews(passport, stored) {
    const common = firstUnseen(passport, stored, this.device.rotation.multikey) - 1
    this.store.set('seen', Math.min(this.store.get('seen') ?? common, common))
  }

  /**
   * Enters the state "lost". The stored passport is not overwritten, since it may be the only copy of the lost changes.
   * @param {Passport} passport
   * @param {import('./loss.js').Loss} loss
   */
  async #adoptWithLoss(passport, loss) {
    await this.#collectFromHistory(passport)
    const changed =
      !this.loss || this.offline || passport.head !== this.passport.head || passport.refused !== this.passport.refused

    this.passport = passport
    this.loss = loss
    this.offline = false
    this.strandsListed = false
    if (this.store.get('seen') === undefined) this.#initNews()
    if (changed) this.#events.dispatchEvent(new Event('change'))
  }

  /** Accepts the passport as the registry has it, without the lost changes. */
  giveUpLoss() {
    return this.#adoptIntact(this.passport)
  }

  /**
   * Collects the strands and the grant keys of a history.
   * @param {Passport} passport
   */
  async #collectFromHistory(passport) {
    let privateStrands
    if (!this.strandsListed || passport.head !== this.passport?.head) {
      const registry = this.host.registry(passport.country)
      const options = /** @type {const} */ ({ consistency: 'linearizable', signal: AbortSignal.timeout(watchInterval) })
      privateStrands = await registry
        .privateStrands(this.id, passport.country, this.device.rotation, options)
        .catch(() => undefined) // strands from other devices are then missing until the next refresh
      this.strandsListed = privateStrands !== undefined
      this.#listedDigests = new Set(privateStrands?.map((disclosure) => disclosure.digest))
    }

    const records = passport.changes.map((change) => /** @type {Passport['record']} */ (change.record))
    const signed = new Set(records.flatMap((record) => record.strands.map((entry) => entry['...'])))
    await this.#storeDisclosures(
      [...passport.disclosures, ...(privateStrands ?? [])].filter((disclosure) => signed.has(disclosure.digest)),
    )

    const keys = records.flatMap((record) => record.keys).filter(isGrantKey)
    const storedKeys = this.store.get('passport')?.grantKeys ?? [] // a restore may have lost some
    this.grantKeys = uniqueKeys([...keys, ...storedKeys])
  }

  /** @param {Passport} passport */
  async #adoptIntact(passport) {
    const wasListed = this.strandsListed
    await this.#collectFromHistory(passport)
    const changed =
      this.offline ||
      passport.head !== this.passport?.head ||
      passport.closed !== this.passport.closed ||
      wasListed !== this.strandsListed ||
      this.loss !== undefined

    this.passport = passport
    this.loss = undefined
    this.offline = false
    if (this.store.get('seen') === undefined) this.#initNews()
    this.store.set('passport', {
      ...passport,
      changes: [],
      disclosures: [],
      grantKeys: this.grantKeys,
      names: passport.changes.slice(-maxStoredChanges).map((change) => change.name),
      hadNews: this.news.length > 0,
    })
    if (changed) this.#events.dispatchEvent(new Event('change'))
  }

  /**
   * Adds to the disclosures that this browser keeps, because a registry may withhold them.
   * @param {Disclosure[]} more
   */
  async #storeDisclosures(more) {
    const texts = new Set(this.store.get('strands'))
    for (const { text } of [...this.known, ...more]) texts.add(text)
    this.store.set('strands', [...texts])
    this.known = await Promise.all([...texts].map(readDisclosure))
  }

  /**
   * Falls back to the last known passport, or to the host's if that is newer.
   * @param {unknown} cause is thrown if there is neither
   */
  async #goOffline(cause) {
    const stored = /** @type {any} */ (this.passport ?? this.store.get('passport'))
    const { proved } = await askHost(this.host, this.id)
    if (proved?.record && proved.seq > (stored?.seq ?? -1)) {
      const country = proved.proof?.origin.split('/')[1]
      this.passport = {
        undone: [],
        disclosures: [],
        recoveryWindowSeconds: 0,
        ...stored,
        ...proved,
        country,
        changes: [],
      }
    } else if (stored) {
      this.passport = stored
    } else {
      throw cause
    }

    const storedKeys = stored?.grantKeys ?? []
    this.grantKeys = uniqueKeys([...this.grantKeys, ...storedKeys, ...this.record.keys.filter(isGrantKey)])
    await this.#storeDisclosures([])

    const changed = !this.offline
    this.offline = true
    if (changed) this.#events.dispatchEvent(new Event('change'))
  }

  /**
   * @param {() => unknown} listener is called when the passport has changed, or the registry has gone or come back
   * @param {AbortSignal} signal removes the listener
   */
  onChange(listener, signal) {
    this.#events.addEventListener('change', listener, { signal })
  }

  /**
   * Looks for changes until the session is closed.
   * @param {() => unknown} listener as for onChange
   */
  watch(listener) {
    this.onChange(listener, this.#closed.signal)
    const poll = async () => {
      const signal = AbortSignal.timeout(watchInterval)
      const registry = this.host.registry(this.passport.country)
      const latest = await registry.record(this.id, { signal }).catch(() => undefined)
      const hasMoved = latest?.status === 'moved'
      const same = latest?.head === this.passport.head && hasMoved === this.passport.closed
      const lacksStrands = !this.strandsListed && this.state !== 'removed'
      if (!same || this.offline || lacksStrands) await this.refresh().catch(() => {})
    }

    const timer = setInterval(poll, watchInterval)
    const { signal } = this.#closed
    signal.addEventListener('abort', () => clearInterval(timer))
    addEventListener('focus', poll, { signal })
    addEventListener('online', poll, { signal })
  }

  close() {
    this.#closed.abort()
  }

  /**
   * @param {Key} key
   * @param {'grant' | 'auth'} use
   * @returns {Signer}
   */
  #signer(key, use) {
    const listed = this.record.keys.find(
      (entry) => entry.key === key.multikey && entry.use.includes(use) && entry.retired === undefined,
    )
    if (!listed) throw new Problem('error.removed')
    return { id: this.id, keyId: listed.id, key }
  }

  /** The signer for logins at vaults. */
  authSigner() {
    return this.#signer(this.device.auth, 'auth')
  }

  /**
   * Prompts for the passkey, and returns the signer for grants and sign-ins. Do not store it.
   * @param {Device} [unlocked] what the passkey has given for this same action, so that it is not asked again
   */
  async grantSigner(unlocked) {
    if (this.loss) throw new Problem('error.lost')
    const device = unlocked ?? (await this.askPasskey())
    return this.#signer(grantKeyOf(device, this.record), 'grant')
  }

  /** Prompts for the passkey that opened this session. */
  async askPasskey() {
    const device = await usePasskey(this.device)
    if (device.grant.multikey !== this.device.grant) throw new Problem('error.passkey.unlisted')
    return device
  }

  /**
   * Applies `edit` to the record, signs the result as one operation, and waits until it is proved. `edit` may run more
   * than once, each time on the newest record. If it changes nothing, nothing is signed.
   * @param {(draft: Draft) => unknown} edit
   */
  change(edit) {
    return this.operate(async (passport, when) => {
      const draft = new Draft(passport.record, this.device.decoys, (digests) => this.#findSpareDecoy(digests))
      await edit(draft)
      if (JSON.stringify(draft.record) === JSON.stringify(passport.record)) return undefined
      if (this.state !== 'active') throw new Problem(`error.${this.state}`)

      await this.#storeDisclosures(draft.disclosures)
      return update(this.device.rotation, passport, draft.record, draft.disclosures, when)
    })
  }

  /**
   * Like `change`, for any kind of operation. When `sign` runs, the session has the newest passport.
   * @param {Parameters<typeof commit>[2]} sign
   * @param {{ repairs?: boolean }} [options] during a loss, nothing else is signed
   */
  async operate(sign, { repairs = false } = {}) {
    const after = await commit(this.host, this.id, async (passport, when) => {
      await this.#adopt(passport)
      if (this.state === 'removed') throw new Problem('error.removed')
      if (this.loss && !repairs) throw new Problem('error.lost')
      return sign(this.passport, when)
    })
    await this.#adopt(after)
  }

  /**
   * Finds a decoy digest that another device has made, and that a new strand can replace
   * (registry/FORMAT.md, "Decoys").
   * @param {string[]} digests
   */
  async #findSpareDecoy(digests) {
    const unknown = digests.filter((digest) => !this.known.some((disclosure) => disclosure.digest === digest))
    const decoy = likelyDecoy(this.passport, unknown)
    if (!decoy || !this.strandsListed) return undefined

    // If the registry withholds strands, the supposed decoy may be one of them.
    if (this.strands.some((disclosure) => !this.#listedDigests.has(disclosure.digest))) return undefined
    if (!this.#confirmedComplete) this.#confirmedComplete = await this.#askComplete(this.strands)
    return this.#confirmedComplete ? decoy : undefined
  }

  /**
   * Runs a task, unless another tab is running one of this name.
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} task
   * @returns {Promise<T>}
   */
  exclusive(name, task) {
    return navigator.locks.request(`${this.id}/task/${name}`, { ifAvailable: true }, (lock) => {
      if (!lock) throw new Problem('error.otherTab')
      return task()
    })
  }
}
