// Tests when a sign-in may skip the consent form.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { test } from 'node:test'
import { findExistingConsent } from '../page/model/company-login.js'

const searched = new Error('the wallet has searched for an earlier grant')
const search = () => {
  throw searched
}
const session = new Proxy({}, { get: search })

test('a sign-in searches for an earlier grant', async () => {
  await rejects(findExistingConsent(session, { signIn: true, promptConsent: false }), searched)
})

test('with prompt=consent, no earlier grant is reused', async () => {
  equal(await findExistingConsent(session, { signIn: true, promptConsent: true }), undefined)
})

test('a sign-in without data has no consent form', async () => {
  deepEqual(await findExistingConsent(session, { signIn: true, signInAlone: true, promptConsent: true }), {})
})
