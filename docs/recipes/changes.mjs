// changes.mjs: a daily job for many grants, which checks only those that are due
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { Company } from '@dcann/client/company'

const { COMPANY, RESOLVER } = process.env
const signingKey = readFileSync('sign.pem')
const company = new Company({ id: COMPANY, signingKey, resolver: RESOLVER, allowLocalhost: true }) // for the demo
const now = Date.now() / 1000

const load = (file) => JSON.parse(readFileSync(file, 'utf8'))
const update = (row, fields) => save(row.file, Object.assign(row, fields))
const isGrant = (entry) => !entry.isDirectory() && !entry.name.startsWith('.')
const entries = readdirSync('grants', { withFileTypes: true }).filter(isGrant)
const rows = entries.flatMap(({ name }) => loadRow(`grants/${name}`))
const cursors = existsSync('cursors.json') ? load('cursors.json') : {}
const unconfirmed = new Set() // paused, or not checked although its provider's feed is unreadable

function loadRow(file) {
  try {
    return [{ due: 0, ...load(file), file }]
  } catch (error) {
    fail(file, error)
    return []
  }
}

function save(file, value) {
  const temporary = `${dirname(file)}/.${basename(file)}.new` // a failed write must leave the file whole
  writeFileSync(temporary, JSON.stringify(value), { flush: true })
  renameSync(temporary, file)
}

function report(subject, error) {
  console.error(`${subject}: ${error.reason ?? error.name}: ${error.message}`)
}

function fail(subject, error) {
  report(subject, error)
  process.exitCode = 1
}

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
  if (state === 'paused') unconfirmed.add(row)
  else unconfirmed.delete(row)
  if (state === 'ended') rmSync(row.file) // first delete all data that you have read under this grant
  if (state !== 'active') console.log(`${state} ${row.file}: ${reason}`)
}

async function sync(provider) {
  const stored = rows.filter((row) => row.provider === provider)
  await markChanged(provider, stored).catch((error) => {
    report(provider, error)
    for (const row of stored) unconfirmed.add(row)
  })
  for (const row of stored) if (row.due <= now) await check(row).catch((error) => fail(provider, error))
}

await Promise.all([...new Set(rows.map((row) => row.provider))].map(sync))
save('cursors.json', cursors)
if (unconfirmed.size > rows.length / 10) process.exitCode = 1
