// Prints the IDs of a passport's keys from a fresh lookup, or the reason for its failure.
import { readFileSync } from 'node:fs'
import { Company } from '@dcann/client/company'

const [passport] = process.argv.slice(2)
const signingKey = readFileSync('new.pem')
const company = new Company({ id: passport, signingKey, resolver: process.env.RESOLVER, maxRetries: 0 })
try {
  const { record } = await company.resolve(passport, { fresh: true })
  console.log(record.keys.map((key) => key.id).join(' '))
} catch (error) {
  console.log(error.reason ?? error)
}
