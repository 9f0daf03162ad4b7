// Transfers at a real gate over a line that breaks. internal/e2e/javascript sets the scene, and passes it as JSON.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { openAsBlob, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { Files, Gate, GateSession, importKey } from '../index.js'

const scene = JSON.parse(process.argv[2])
const auth = { ...scene.signers[0], key: await importKey(scene.signers[0].key) }
const holder = new GateSession(await Gate.discover(scene.vault), auth)
const { path } = await holder.place('purchases')
const direct = new Files(holder, path)

/** It breaks after every so many bytes of an answer, and drops the hidden headers. before runs before each request. */
let line

const proxy = createServer(async (asked, answer) => {
  const { every = Infinity, hidden = [], before, alter } = line
  const shown = (headers) => Object.fromEntries(Object.entries(headers).filter(([name]) => !hidden.includes(name)))
  line.requests++
  await before?.(line.requests, asked)

  const [real] = await once(request(new URL(asked.url, holder.gate.issuer), { headers: shown(asked.headers) }).end(), 'response')
  answer.writeHead(real.statusCode, shown(real.headers))
  let left = every
  for await (const chunk of real) {
    alter?.(line.requests, chunk)
    await new Promise((written) => answer.write(chunk.subarray(0, left), written))
    left -= chunk.length
    if (left < 0) return void asked.socket.end()
  }
  answer.end()
})
await once(proxy.listen(0, '127.0.0.1'), 'listening')

const overLine = (url, init) => fetch(line ? `http://127.0.0.1:${proxy.address().port}${new URL(url).pathname}` : url, init)
const session = new GateSession(await Gate.discover(scene.vault, { fetch: overLine }), auth)
await session.token()

function over(faults) {
  line = { requests: 0, ...faults }
  return new Files(session, path)
}

/** Bytes with a period that is prime, so that a part at a wrong offset shows. */
const bytes = (size, seed) => Buffer.alloc(size, createHash('shake256', { outputLength: 100_003 }).update(seed).digest())
const store = (content) => direct.put('file', new Blob([content], { type: 'video/mp4' }))

async function arrives(download, want) {
  const { content } = await download
  assert.equal(content.type, 'video/mp4')
  assert.ok(want.equals(Buffer.from(await content.arrayBuffer())), `other bytes over ${JSON.stringify(line)}`)
}

const large = bytes(100e6, 'large')
await store(large)
await arrives(over({ every: 4e6 }).get('file'), large)
assert.ok(line.requests >= 25, `${line.requests} requests`)

// The file changes on the way. Either its ETag or its digest is enough to tell.
const every = 500_000
const old = bytes(2e6, 'old')
for (const hidden of [[], ['etag'], ['repr-digest'], ['if-range', 'repr-digest']]) {
  for (const next of [bytes(2e6, 'next'), bytes(10, 'short')]) {
    await store(old)
    await arrives(over({ every, hidden, before: (count) => count === 3 && store(next) }).get('file'), next)
  }
}

await store(old)
const deleted = (await holder.deleted()).find(({ sha256 }) => sha256 === createHash('sha256').update(old).digest('hex'))
await arrives(over({ every }).getDeleted(deleted), old)
await arrives(over({ every, before: (count, asked) => count === 2 && asked.socket.destroy() }).get('file'), old)
await assert.rejects(over({ every, alter: (count, chunk) => count > 1 && chunk.fill(0) }).get('file'), { reason: 'damaged' })

// Without a version or without ranges, no parts are joined, and the attempts end.
for (const hidden of [['etag', 'repr-digest'], ['range']])
  await assert.rejects(over({ every, hidden }).get('file'), { reason: 'unreachable' })

const local = join(process.argv[3], 'local')
writeFileSync(local, 'before')
const opened = await openAsBlob(local)
writeFileSync(local, 'afterwards')
await assert.rejects(direct.put('local', opened), { reason: 'local-file' })

proxy.close()
proxy.closeAllConnections()
