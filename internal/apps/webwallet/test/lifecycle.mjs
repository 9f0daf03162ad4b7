// The wallet judges grants and their successors as the vectors say, which the Go code runs too.
import { deepStrictEqual as same } from 'node:assert'
import { readFileSync } from 'node:fs'
import { expiry, judge, nextStep, strays } from '../page/model/lifecycle.js'

const vectors = JSON.parse(readFileSync(process.argv[2], 'utf8'))

const party = (o, role) =>
  o && { id: role, record: { roles: [role] }, organisation: { status: o.status, epoch: o.epoch }, accreditedUses: o.uses }

for (const { name, grant, facts, want } of vectors.standings) {
  const parties = { provider: party(facts.provider, 'provider'), company: party(facts.company, 'recipient') }
  same(judge({ content: { ...vectors.grant, ...grant } }, { ...vectors.facts, ...facts, ...parties }), want, name)
}
for (const { name, now, life, exp, ok } of vectors.expiries) same(expiry(vectors.grant, now, life), { exp, ok }, name)
for (const v of vectors.successions) {
  const successors = v.successors.map((s) => ({ ...s, content: { ...vectors.successor, ...s.content } }))
  const { step, name = '' } = nextStep(v.end, vectors.successor, successors)
  same([step, name, strays(v.end, successors)], [v.step, v.next, v.strays], v.name)
}
