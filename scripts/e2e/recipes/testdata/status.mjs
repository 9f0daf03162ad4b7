// Prints the state, the reason and the name of a stored grant. Variables set the deadline, and shift the clock, in seconds.
import { readFileSync } from 'node:fs'
import { Company } from '@dcann/client/company'

const { shop, shop_key: key, RESOLVER, DEADLINE, CLOCK_SHIFT = 0 } = process.env
const realNow = Date.now
Date.now = () => realNow() + CLOCK_SHIFT * 1000

const company = new Company({ id: shop, signingKey: readFileSync(key), resolver: RESOLVER, allowLocalhost: true })
const { state, reason, grant } = await company.status(process.argv[2], { signal: AbortSignal.timeout(DEADLINE * 1000) })
console.log(state, reason ?? '-', grant.name)
