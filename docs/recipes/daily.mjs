// daily.mjs
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Company } from '@dcann/client/company'

const { COMPANY, RESOLVER } = process.env
const signingKey = readFileSync('sign.pem')
const company = new Company({ id: COMPANY, signingKey, resolver: RESOLVER, allowLocalhost: true }) // for the demo
const rows = readdirSync('grants').map((id) => load(`grants/${id}`))
const save = (file, { text, name, provider }) => writeFileSync(file, JSON.stringify({ text, name, provider }))
let paused = 0

function load(file) {
  try {
    return { ...JSON.parse(readFileSync(file)), file }
  } catch {
    return { text: '', file } // status rejects it, and the other grants are still checked
  }
}

async function check({ file, text }) {
  const { state, reason, grant } = await company.status(text, { signal: AbortSignal.timeout(10_000) })
  if (state === 'active' && grant.text !== text) save(file, grant) // a successor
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
