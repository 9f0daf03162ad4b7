// changes.mjs: a daily job for many grants, which checks only those that are due
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Company } from '@dcann/client/company'

const { COMPANY, RESOLVER } = process.env
const signingKey = readFileSync('sign.pem')
const company = new Company({ id: COMPANY, signingKey, resolver: RESOLVER, allowLocalhost: true }) // for the demo
const now = Date.now() / 1000

const load = (file) => JSON.parse(readFileSync(file, 'utf8'))
const update = (row, fields) => writeFileSync(row.file, JSON.stringify(Object.assign(row, fields)))
const rows = readdirSync('grants').map((id) => ({ due: 0, ...load(`grants/${id}`), file: `grants/${id}` }))
const cursors = existsSync('cursors.json') ? load('cursors.json') : {}

async function markChanged(provider, stored) {
  let isReset = false
  const { grants, cursor } = await company.changes(provider, cursors[provider], { onReset: () => (isReset = true) })
  for (const row of stored) if (isReset || grants.includes(row.name)) update(row, { due: 0 })
  cursors[provider] = cursor
}

async function check(row) {
  const { state, reason, grant } = await company.status(row.text, { signal: AbortSignal.timeout(10_000) })
  if (state === 'active') {
    const { text, name, provider, expiresAt } = grant
    const due = name === row.name ? Math.min(now + 7 * 86_400, expiresAt / 1000) : 0
    update(row, { text, name, provider, due })
  }
  if (state === 'ended') rmSync(row.file) // first delete all data that you have read under this grant
  if (state !== 'active') console.log(`${state} ${row.file}: ${reason}`)
}

async function sync(provider) {
  const report = (error) => console.error(`${provider}: ${error.reason}: ${error.message}`)
  const stored = rows.filter((row) => row.provider === provider)
  await markChanged(provider, stored).catch(report)
  for (const row of stored) if (row.due <= now) await check(row).catch(report)
}

await Promise.all([...new Set(rows.map((row) => row.provider))].map(sync))
writeFileSync('cursors.json', JSON.stringify(cursors))
