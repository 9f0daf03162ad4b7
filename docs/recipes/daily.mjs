// daily.mjs
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Company, DcannError } from '@dcann/client/company'

const { COMPANY, RESOLVER } = process.env
const signingKey = readFileSync('sign.pem')
const company = new Company({ id: COMPANY, signingKey, resolver: RESOLVER, allowLocalhost: true }) // for the demo
const now = Date.now() / 1000

const load = (file) => JSON.parse(readFileSync(file, 'utf8'))
const update = (row, fields) => writeFileSync(row.file, JSON.stringify(Object.assign(row, fields)))
const rows = readdirSync('grants').map((id) => ({ ...load(`grants/${id}`), file: `grants/${id}` }))
const cursors = existsSync('cursors.json') ? load('cursors.json') : {}

async function markChanged(provider, stored) {
  let isReset = false
  const { grants, cursor } = await company.changes(provider, cursors[provider], { onReset: () => (isReset = true) })
  for (const row of stored) if (isReset || grants.includes(row.name)) update(row, { due: 0 })
  cursors[provider] = cursor
}

async function check(row) {
  try {
    const { text, name, provider, expiresAt } = (await company.resume(row.text)).grant
    const due = name === row.name ? Math.min(now + 7 * 86_400, expiresAt / 1000) : 0
    update(row, { text, name, provider, due })
  } catch (error) {
    if (!(error instanceof DcannError && error.hasReason('revoked', 'expired'))) throw error
    rmSync(row.file) // first delete all data that you have read under this grant
    console.log(`deleted ${row.file}: ${error.reason}`)
  }
}

async function sync(provider) {
  const report = (error) => console.error(`${provider}: ${error.reason}: ${error.message}`)
  const stored = rows.filter((row) => row.provider === provider)
  await markChanged(provider, stored).catch(report)
  for (const row of stored) if (row.due <= now) await check(row).catch(report)
}

await Promise.all([...new Set(rows.map((row) => row.provider))].map(sync))
writeFileSync('cursors.json', JSON.stringify(cursors))
