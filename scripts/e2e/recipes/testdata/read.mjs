// Prints the file a.txt of a grant, or the reason of the error. Variables set a proxy, and shift the clock by some seconds.
import { readFileSync } from 'node:fs'
import { Company } from '@dcann/client/company'

const { shop, shop_key: key, RESOLVER, PROXY, BY_NAME, CLOCK_SHIFT = 0 } = process.env
const realNow = Date.now
Date.now = () => realNow() + CLOCK_SHIFT * 1000

const network = { allowLocalhost: true, maxRetries: 0, proxy: PROXY, proxyByName: BY_NAME === 'true' }
const company = new Company({ id: shop, signingKey: readFileSync(key), resolver: RESOLVER, ...network })
try {
  const access = await company.resume(process.argv[2])
  console.log(String(await access.read('a.txt')))
} catch (error) {
  console.log(error.reason)
  console.error(error)
}
