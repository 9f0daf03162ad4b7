// Tests that the wallet renews a grant only until it expires. After that, its company may have deleted it.
import { rejects } from 'node:assert'
import { test } from 'node:test'
import { renew } from '../page/model/permissions.js'

const exp = 1_800_000_000
const grant = { name: 'old', content: { aud: 'vault', iat: exp - 90 * 86400, exp } }
const wentOn = new Error('the renewal went on to the vault')

/** A session at a given time. Any use of it beyond its clock and its lock throws `wentOn`. */
function sessionAt(now) {
  const session = { now: () => now, exclusive: (_, task) => task() }
  return new Proxy(session, {
    get(target, name) {
      if (name in target) return target[name]
      throw wentOn
    },
  })
}

test('an expired grant is refused before anything is signed or sent', async () => {
  for (const now of [exp, exp + 86400]) {
    await rejects(renew(sessionAt(now), grant, {}), { key: 'error.grant.lapsed' })
  }
})

test('the renewal of a grant in its last second goes on', async () => {
  await rejects(renew(sessionAt(exp - 1), grant, {}), wentOn)
})
