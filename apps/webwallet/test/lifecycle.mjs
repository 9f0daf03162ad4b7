// Tests the status of grants and the steps to their successors. The Go code runs the same vectors.
//
//   node lifecycle.mjs VECTORS.json
import { deepStrictEqual } from 'node:assert'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { evaluateGrant, expiry, nextStep, straySuccessors } from '../page/model/lifecycle.js'

const vectors = JSON.parse(readFileSync(process.argv[2], 'utf8'))

/** Converts an organisation of the vectors to the form that the resolver returns. */
function party(organisation, role) {
  if (!organisation) return undefined
  const { status, epoch, uses } = organisation
  return { id: role, record: { roles: [role] }, organisation: { status, epoch }, accreditedUses: uses }
}

// Each case overrides the defaults in vectors.grant, vectors.facts or vectors.successor.
for (const { name, grant, facts, want } of vectors.standings) {
  test(`status: ${name}`, () => {
    const content = { ...vectors.grant, ...grant }
    const provider = party(facts.provider, 'provider')
    const company = party(facts.company, 'recipient')
    deepStrictEqual(evaluateGrant({ content }, { ...vectors.facts, ...facts, provider, company }), want)
  })
}

for (const { name, now, life, exp, ok } of vectors.expiries) {
  test(`expiry: ${name}`, () => {
    deepStrictEqual(expiry(vectors.grant, now, life), { exp, ok })
  })
}

for (const vector of vectors.successions) {
  test(`succession: ${vector.name}`, () => {
    const successors = vector.successors.map((successor) => ({
      ...successor,
      content: { ...vectors.successor, ...successor.content },
    }))

    const { step, name = '' } = nextStep(vector.end, vectors.successor, successors)
    deepStrictEqual(step, vector.step)
    deepStrictEqual(name, vector.next)
    deepStrictEqual(straySuccessors(vector.end, successors), vector.strays)
  })
}
