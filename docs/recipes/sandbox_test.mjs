// sandbox_test.mjs
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { Company } from '@dcann/client/company'

const demo = JSON.parse(readFileSync('demo/env.json', 'utf8'))
const env = { ...process.env, ...demo, DCANN_WALLET: demo.customer_wallet }
const customer = (...args) => execFileSync('dcann', args, { env, encoding: 'utf8', stdio: 'pipe' })

const signingKey = readFileSync(demo.shop_key)
const company = new Company({ id: demo.shop, signingKey, resolver: demo.RESOLVER, allowLocalhost: true })
const wanted = { purpose: 'ServicePersonalisation', classes: ['PurchasesAndSpendingHabit'], life: 'P30D' }

async function connect(...decision) {
  const request = await company.request({ ...wanted, redirectUri: `${demo.site}/back` })
  const callback = customer('grant', ...decision, request.link(demo.WALLET_URL))
  return company.accept(request.text, callback)
}

async function stateOf(text) {
  const { state } = await company.status(text, { signal: AbortSignal.timeout(5000) })
  return state
}

test('the customer declines', async () => {
  await assert.rejects(connect('deny'), { reason: 'access-denied' })
})

test('the customer approves, and then revokes', async () => {
  const access = await connect('approve', '--yes')
  const { value: purchase } = await access.records('purchase').next()
  assert.ok(purchase.price)
  assert.equal(await stateOf(access.grant.text), 'active')

  customer('grant', 'revoke', access.grant.name)
  await assert.rejects(access.records('purchase').next(), { reason: 'revoked' })
  assert.equal(await stateOf(access.grant.text), 'ended')
})

test('a grant has expired', async () => {
  assert.equal(await stateOf(demo.expired_grant), 'ended')
})

test('the vault is down', async (t) => {
  process.kill(Number(demo.vault_pid), 'SIGSTOP')
  t.after(() => process.kill(Number(demo.vault_pid), 'SIGCONT'))
  assert.equal(await stateOf(demo.grant), 'paused')
})
