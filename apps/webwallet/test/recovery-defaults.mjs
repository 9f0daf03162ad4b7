// Mixes the holder's steps and a thief's at random, and accepts whatever a recovery preselects.
//
//   node recovery-defaults.mjs [HISTORIES [SEED]]
import { deepStrictEqual, ok } from 'node:assert'
import { test } from 'node:test'
import { seeded } from '../../importer/test/exports.js'
import { trustedKeys } from '../page/model/history.js'
import { advise } from '../page/model/recent.js'

const count = Number(process.argv[2] ?? 5000)
const randomBelow = seeded(Number(process.argv[3] ?? 1))
const pick = (list) => list[randomBelow(list.length)]

/** A passport with a sheet, three devices and a strand. All its further changes are within the recovery window. */
class Story {
  changes = []
  known = []
  strand = { id: 'diary', provider: 'one', path: 'a', visibility: pick(['granted', 'public']) }
  rotation = ['sheet', 'phone', 'tablet', 'laptop']

  constructor() {
    this.sign('sheet', { by: 'holder' })
  }

  /** Adds a change that leads to the present keys and strand. */
  sign(signer, facts) {
    const seq = this.changes.length
    const digest = JSON.stringify(this.strand ?? 'decoy')
    if (this.strand) this.known.push({ digest, strand: this.strand })

    const keys = this.rotation.filter((key) => key !== 'sheet').map((key) => ({ key: `${key}-grant` }))
    const record = { rotation: this.rotation, keys, strands: [{ '...': digest }] }
    const base = this.changes.at(-1)?.record ?? record
    this.changes.push({
      name: `c${seq}`,
      seq,
      act: seq > 0 ? 'update' : 'create',
      signer,
      time: 1,
      base,
      record,
      ...facts,
    })
  }

  /** Takes a step, unless the signer is gone or the step changes nothing. */
  take(by, signer, step) {
    const state = () => JSON.stringify([this.rotation, this.strand])
    const before = state()
    if (!this.rotation.includes(signer)) return
    steps[step](this, signer)
    if (state() !== before) this.sign(signer, { by, step })
  }

  edit(members) {
    if (this.strand) this.strand = { ...this.strand, ...members }
  }

  get undoable() {
    return this.changes.slice(1)
  }

  advise(confirmed, keepsDevices) {
    const evidence = {
      known: this.known,
      vaults: new Map([['one'], ['two']]),
      own: trustedKeys(this.changes),
      confirmed,
    }
    return advise(this.undoable, evidence, { sheet: 'sheet', keepsDevices })
  }
}

const steps = {
  removeDevice(story, signer) {
    const device = pick(story.rotation.filter((key) => key !== signer && key !== 'sheet'))
    story.rotation = story.rotation.filter((key) => key !== device)
  },
  removeSheet(story) {
    story.rotation = story.rotation.filter((key) => key !== 'sheet')
  },
  addDevice(story) {
    story.rotation = [...story.rotation, `added-${story.changes.length}`]
  },
  outrankSheet(story) {
    story.rotation = [`above-${story.changes.length}`, ...story.rotation]
  },
  removeStrand(story) {
    story.strand = undefined
  },
  publish: (story) => story.edit({ visibility: 'public' }),
  unpublish: (story) => story.edit({ visibility: 'granted' }),
  move: (story) => story.edit({ provider: pick(['one', 'two']) }),
  moveAway: (story) => story.edit({ provider: 'unaccredited' }),
  tag: (story) => story.edit({ tags: [`tag-${story.changes.length}`] }),
}
const holderSteps = ['removeDevice', 'removeStrand', 'publish', 'unpublish', 'move', 'tag']

/** The thief has the phone, which the holder has used until then, or shares its passkey. */
function drawStory() {
  const story = new Story()
  for (let left = 1 + randomBelow(5); left > 0; left--) {
    if (randomBelow(2) === 0) story.take('thief', 'phone', pick(Object.keys(steps)))
    else story.take('holder', pick(['phone', 'tablet', 'laptop']), pick(holderSteps))
  }
  return story
}

const removedBy = ({ base, record }) => base.rotation.filter((key) => !record.rotation.includes(key))
const isPublic = (record) => record.strands[0]['...'].includes('"public"')

test('no default lets a removed device back in, publishes a strand, or keeps a change of the thief', (t) => {
  const counts = { keep: 0, undo: 0, asked: 0 }
  for (let i = 0; i < count; i++) {
    const story = drawStory()
    const { undoable } = story
    const own = undoable.filter(({ by }) => by === 'holder')
    const browser = pick(['tablet', 'laptop', 'new'])
    const confirmed = own.filter(({ signer }) => signer === browser).map(({ name }) => name)

    for (const keepsDevices of [true, false]) {
      const { kind, change } = story.advise(confirmed, keepsDevices)
      if (kind !== 'keep' && kind !== 'undo') {
        counts.asked++
        continue
      }

      counts[kind]++
      const where = `${kind} ${change?.name}, keepsDevices ${keepsDevices}: ${undoable.map((c) => `${c.by} ${c.step}`)}`
      const kept = change ? undoable.slice(0, undoable.indexOf(change)) : undoable
      ok(
        kept.every(({ by }) => by === 'holder'),
        `a change of the thief is final: ${where}`,
      )
      ok(change?.by !== 'holder', `the undo begins at a change of the holder: ${where}`)

      const present = story.changes.at(-1).record
      const result = change?.base ?? present
      const staying = keepsDevices ? result.rotation : result.rotation.slice(0, result.rotation.indexOf('sheet'))
      ok(!own.flatMap(removedBy).some((key) => staying.includes(key)), `a removed device is back: ${where}`)
      ok(isPublic(present) || !isPublic(result), `the strand is public again: ${where}`)
    }
  }

  t.diagnostic(JSON.stringify(counts))
  ok(
    Object.values(counts).every((n) => n > count / 20),
    `an outcome is too rare: ${JSON.stringify(counts)}`,
  )
})

test('a plain theft is pointed out, and its undo is preselected only if the sheet has no other way', () => {
  for (const hasOwnChange of [false, true]) {
    const kinds = {
      removeDevice: { unconfirmed: 'suspect', confirmed: 'suspect' },
      removeSheet: { unconfirmed: hasOwnChange ? 'atLeast' : 'undo', confirmed: 'undo' },
    }
    for (const [theft, { unconfirmed, confirmed }] of Object.entries(kinds)) {
      const story = new Story()
      if (hasOwnChange) story.take('holder', 'tablet', 'tag')
      story.take('thief', 'phone', theft)
      const change = story.changes.at(-1)
      story.take('thief', 'phone', 'moveAway')

      deepStrictEqual(story.advise([], false), { kind: unconfirmed, change })
      deepStrictEqual(story.advise(hasOwnChange ? ['c1'] : [], false), { kind: confirmed, change })
    }
  }
})
