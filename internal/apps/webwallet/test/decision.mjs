// Her decision lasts until she answers, and only a narrower yes ends an earlier grant.
import { deepStrictEqual as same, strictEqual as is } from 'node:assert'
import { isWider } from '../page/model/companies.js'
import { Decision } from '../page/model/decision.js'

const [now, day] = [1_800_000_000, 86400]
const permission = { actions: ['read'], class: ['c'], shapes: ['purchase'], since: '2026-02', purpose: 'p' }
const request = { company: 'shop', nonce: 'new', permission, links: [], days: 90 }

const decision = new Decision(request)
decision.change({ days: 7, since: '2026-05' })
same(new Decision({ ...request, nonce: 'again' }).chosen, decision.chosen)
is(decision.permission.since, '2026-05')
for (const other of [{ company: 'club' }, { days: 30 }, { permission: { ...permission, purpose: 'q' } }])
  is(new Decision({ ...request, ...other }).chosen.since, '2026-02')
decision.forget()
is(new Decision(request).chosen.days, 90)

const phone = { kind: 'mobile', assurance: 'low', claims: [], optional: ['name'] }
const shown = [{ kind: 'mobile', claims: { name: 'Ada' }, content: { assurance: 'low' } }]
for (const [name, ends, { yes, old, asked, links } = {}] of [
  ['the same', false],
  ['the same, by a clock that lags', false, { old: { exp: now + 90 * day + 30 } }],
  ['more days', false, { old: { exp: now + 7 * day } }],
  ['more months', false, { old: { since: '2026-05' } }],
  ['more folders', false, { yes: { paths: ['a', 'b', 'c'] } }],
  ['fewer days', true, { yes: { days: 7 } }],
  ['fewer months', true, { yes: { since: '2026-05' } }],
  ['fewer folders', true, { yes: { paths: ['a'] } }],
  ['other folders', false, { yes: { paths: ['c'], days: 7 } }],
  ['other promises', false, { yes: { days: 7 }, old: { retention: 'P1D' } }],
  ['more actions before', false, { yes: { days: 7 }, old: { actions: ['read', 'append'] } }],
  ['another company', false, { yes: { days: 7 }, old: { grantee: { id: 'club' } } }],
  ['an offer', false, { yes: { days: 7 }, old: { nonce: 'offer:a:b' } }],
  ['the same claims', false, { yes: { claims: { mobile: ['name'] } }, asked: { links: [phone] }, links: shown }],
  ['fewer claims', true, { asked: { links: [phone] }, links: shown }],
  ['a request for less', true, { old: { since: '2026-01' } }],
  ['a sign-in that asks for less', false, { old: { since: '2026-01', exp: now + 365 * day }, asked: { signIn: true } }],
  ['a sign-in that she shortens', true, { yes: { days: 7 }, asked: { signIn: true } }],
]) {
  const content = { ...permission, grantee: { id: 'shop' }, nonce: 'old', paths: ['a', 'b'], exp: now + 90 * day, ...old }
  const chosen = { paths: ['a', 'b'], since: '2026-02', days: 90, claims: {}, ...yes }
  is(isWider({ content, shown: links }, { ...request, ...asked }, chosen, now), ends, name)
}
