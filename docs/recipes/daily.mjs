// daily.mjs
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { Company } from '@dcann/client/company'

const { COMPANY, RESOLVER } = process.env
const signingKey = readFileSync('sign.pem')
const company = new Company({ id: COMPANY, signingKey, resolver: RESOLVER, allowLocalhost: true }) // for the demo
const isGrant = (entry) => !entry.isDirectory() && !entry.name.startsWith('.')
const entries = readdirSync('grants', { withFileTypes: true }).filter(isGrant)
const rows = entries.map(({ name }) => load(name))
let paused = 0

function load(id) {
  const file = `grants/${id}`
  try {
    return { ...JSON.parse(readFileSync(file)), id, file }
  } catch {
    return { text: '', file } // status rejects it, and the other grants are still checked
  }
}

function save(id, { text, name, provider }) {
  const temporary = `grants/.${id}.new` // a failed write must leave the stored grant whole
  writeFileSync(temporary, JSON.stringify({ text, name, provider }), { flush: true })
  renameSync(temporary, `grants/${id}`)
}

async function check({ id, file, text }) {
  const { state, reason, grant } = await company.status(text, { signal: AbortSignal.timeout(10_000) })
  if (state === 'active' && grant.text !== text) save(id, grant) // a successor
  if (state === 'paused') paused++
  if (state === 'ended') rmSync(file) // first delete all data that you have read under this grant
  if (state !== 'active') console.log(`${state} ${file}: ${reason}`)
}

async function checkProvider(provider) {
  for (const row of rows.filter((row) => row.provider === provider)) {
    await check(row).catch((error) => {
      console.error(`failed ${row.file}: ${error.message}`)
      process.exitCode = 1
    })
  }
}

await Promise.all([...new Set(rows.map((row) => row.provider))].map(checkProvider))
if (paused > rows.length / 10) process.exitCode = 1
