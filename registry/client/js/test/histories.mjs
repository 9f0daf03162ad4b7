// Plays the texts that other implementations are tested with: the examples of FORMAT.md, and
// testdata/histories.
//
//   node histories.mjs ../../..
import { ok, rejects, strictEqual as is, deepStrictEqual as same } from 'node:assert'
import { readFileSync, readdirSync } from 'node:fs'
import * as client from '../index.js'
import { readText, signText } from '../jws.js'

const { importKey, readDisclosure, subjectOf, verifyHistory } = client
const [registry] = process.argv.slice(2)

async function playExamples() {
  const text = readFileSync(`${registry}/FORMAT.md`, 'utf8')
  const told = Object.fromEntries([...text.matchAll(/^([a-z ]+):\n\n {4}(.+)$/gm)].map((m) => [m[1], m[2]]))
  const keys = {}
  for (const [, name, byte, alg, multikey] of text.matchAll(
    /^\| ([a-z0-9 -]+) \| `(\d\d)` \| (\w+) \| `(z\w+)` \|$/gm,
  )) {
    if (alg !== 'Ed25519') continue // WebCrypto does not compute the public key of a secret number, nor sign the same twice
    const seed = Uint8Array.from({ length: 32 }, () => parseInt(byte, 16))
    keys[name] = await importKey(pem(seed))
    is(keys[name].multikey, multikey)
  }
  for (const [label, signer, typ, name] of [
    ['policy', 'registry', 'dcann-policy+jwt', undefined],
    ['status', 'registry', 'dcann-status+jwt', undefined],
    ['organisation', 'provider', 'dcann-op+sd-jwt', 'organisation name'],
    ['create', 'phone', 'dcann-op+sd-jwt', 'create name'],
    ['theft', 'phone', 'dcann-op+sd-jwt', 'theft name'],
    ['recovery', 'paper', 'dcann-op+sd-jwt', 'recovery name'],
  ]) {
    const made = await signText(keys[signer], typ, JSON.parse(told[label + ' payload']))
    if (name) is(made.name, told[name])
    else is(made.jws, told[label])
  }
  is((await readDisclosure(told.disclosure)).digest, told.digest)
  is(await subjectOf(told.identifier), told['passport subject'])
  const acceptance = await readText(told.acceptance, 'dcann-acceptance+jwt')
  ok(await acceptance.check(text.match(/^\| sign-1 .*`(z\w+)`/m)[1]), 'the signature of the acceptance')
}

/** An Ed25519 key as PKCS#8 in PEM. */
function pem(seed) {
  const der = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20, ...seed]
  return `-----BEGIN PRIVATE KEY-----\n${btoa(String.fromCharCode(...der))}\n-----END PRIVATE KEY-----\n`
}

/** A list of strands changes by as few digests as it can, and keeps nothing of a strand that was removed. */
async function changeLists() {
  const strand = (id) => client.disclose({ id, provider: 'did:dcann:xz:b', path: id, visibility: 'granted' })
  const digests = (list) => list.map((s) => s['...'])
  const own = await Promise.all(['a', 'b', 'c', 'd', 'e', 'f', 'g'].map(strand)),
    added = [await strand('h')],
    more = [await strand('i')]
  const before = client.padStrands(own)
  const full = client.changeStrands(before, { own, added })
  same(digests(full), [...own, ...added].map((d) => d.digest).sort(), 'the random digest made room')
  is(client.changeStrands(full, { own: [...own, ...added], added: more }).length, 16)
  const less = digests(client.changeStrands(full, { own: own.slice(1), removed: [own[0]] }))
  ok(
    less.length === 8 && !less.includes(own[0].digest) && own.slice(1).every((d) => less.includes(d.digest)),
    'one is gone',
  )
}

// What a reader can find out from the operations alone.
const judged = ['forbidden', 'bad-signature', 'conflict', 'gone']

async function playHistory(file) {
  const { policy, steps, end = [] } = JSON.parse(readFileSync(file, 'utf8'))
  const { payload } = await readText(policy, 'dcann-policy+jwt')
  const accepted = new Map()
  let refusals = 0
  for (const { time, operation, error, known } of steps) {
    if (!operation || known || (error && !judged.includes(error))) continue
    const {
      name,
      payload: { act, id, country },
    } = await readText(operation.split('~')[0], 'dcann-op+sd-jwt')
    const subject = act === 'create' ? `did:dcann:${country}:${name}` : id
    const longer = [...(accepted.get(subject) ?? []), { time: new Date(time).toISOString(), operation }]
    if (error) {
      refusals++
      await rejects(verifyHistory(subject, longer, payload), undefined, `${file}: accepted what is ${error}`)
    } else accepted.set(subject, longer)
  }
  for (const want of end) {
    const got = await verifyHistory(want.id, accepted.get(want.id), payload)
    same(
      [got.status, got.head, got.seq, got.undone],
      [want.status, want.head, want.seq, want.undone ?? (want.status === 'erased' ? got.undone : [])],
      file,
    )
  }
  return refusals
}

const types = readFileSync(new URL('../index.d.ts', import.meta.url), 'utf8')
const typed = await Promise.all([...types.matchAll(/^export \* from '\.(.+)'$/gm)].map((m) => import('..' + m[1])))
for (const name in client)
  ok(typed.some((module) => name in module) || types.match(`export (class|function) ${name}\\b`), `index.d.ts lacks ${name}`)
await playExamples()
await changeLists()
let histories = 0,
  refusals = 0
for (const name of readdirSync(`${registry}/testdata/histories`)) {
  refusals += await playHistory(`${registry}/testdata/histories/${name}`)
  histories++
}
ok(histories > 100 && refusals > 30, `${histories} histories with ${refusals} refusals`)
console.log(`${histories} histories, ${refusals} refusals`)
