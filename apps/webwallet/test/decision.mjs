// Tests how the choices on the consent screen are stored, and which earlier grants an approval revokes.
import { deepStrictEqual, strictEqual } from 'node:assert'
import { test } from 'node:test'
import { isWider } from '../page/model/companies.js'
import { Decision } from '../page/model/decision.js'

const now = 1_800_000_000
const day = 86400
const permission = { actions: ['read'], class: ['c'], shapes: ['purchase'], since: '2026-02', purpose: 'p' }
const request = { company: 'shop', nonce: 'new', permission, links: [], days: 90 }

test('a Decision applies to identical requests until it is forgotten', () => {
  const decision = new Decision(request)
  decision.change({ days: 7, since: '2026-05' })
  deepStrictEqual(new Decision({ ...request, nonce: 'again' }).chosen, decision.chosen)
  strictEqual(decision.permission.since, '2026-05')

  // A request that differs starts from its own defaults.
  const differences = [{ company: 'club' }, { days: 30 }, { permission: { ...permission, purpose: 'q' } }]
  for (const difference of differences) {
    strictEqual(new Decision({ ...request, ...difference }).chosen.since, '2026-02')
  }

  decision.forget()
  strictEqual(new Decision(request).chosen.days, 90)
})

// A request for a verified phone number, and the same identity link as an old grant shows it, with the optional name.
const phone = { kind: 'mobile', assurance: 'low', claims: [], optional: ['name'] }
const shown = [{ kind: 'mobile', claims: { name: 'Ada' }, content: { assurance: 'low' } }]

// By default, the old grant equals the new approval. A case changes the old grant (`old`, `links`), the request
// (`asked`), or the holder's choices (`chosen`).
const cases = [
  { name: 'the same', want: false },
  { name: 'the same, by a clock that lags', want: false, old: { exp: now + 90 * day + 30 } },
  { name: 'more days', want: false, old: { exp: now + 7 * day } },
  { name: 'more months', want: false, old: { since: '2026-05' } },
  { name: 'more folders', want: false, chosen: { paths: ['a', 'b', 'c'] } },
  { name: 'fewer days', want: true, chosen: { days: 7 } },
  { name: 'fewer months', want: true, chosen: { since: '2026-05' } },
  { name: 'fewer folders', want: true, chosen: { paths: ['a'] } },
  { name: 'other folders', want: false, chosen: { paths: ['c'], days: 7 } },
  { name: 'other promises', want: false, chosen: { days: 7 }, old: { retention: 'P1D' } },
  { name: 'more actions before', want: false, chosen: { days: 7 }, old: { actions: ['read', 'append'] } },
  { name: 'another company', want: false, chosen: { days: 7 }, old: { grantee: { id: 'club' } } },
  { name: 'an offer', want: false, chosen: { days: 7 }, old: { nonce: 'offer:a:b' } },
  {
    name: 'the same claims',
    want: false,
    chosen: { claims: { mobile: ['name'] } },
    asked: { links: [phone] },
    links: shown,
  },
  { name: 'fewer claims', want: true, asked: { links: [phone] }, links: shown },
  { name: 'a request for less', want: true, old: { since: '2026-01' } },
  {
    name: 'a sign-in that asks for less',
    want: false,
    old: { since: '2026-01', exp: now + 365 * day },
    asked: { signIn: true },
  },
  { name: 'a sign-in that the holder shortens', want: true, chosen: { days: 7 }, asked: { signIn: true } },
]
for (const { name, want, chosen, old, asked, links } of cases) {
  test(`isWider is ${want} for ${name}`, () => {
    const content = {
      ...permission,
      grantee: { id: 'shop' },
      nonce: 'old',
      paths: ['a', 'b'],
      exp: now + 90 * day,
      ...old,
    }
    const approval = { paths: ['a', 'b'], since: '2026-02', days: 90, claims: {}, ...chosen }
    strictEqual(isWider({ content, shown: links }, { ...request, ...asked }, approval, now), want)
  })
}
