// Lists a grant's files, runs a shell command, streams the listed files, and gives the grant up twice.
// It prints each file's name and size, the reason of the next read, and its peak memory in KiB.
import { execSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { Company } from '@dcann/client/company'

const [grant, command] = process.argv.slice(2)
const { shop, shop_p256_key: key, RESOLVER } = process.env
const company = new Company({ id: shop, signingKey: readFileSync(key), resolver: RESOLVER, allowLocalhost: true })

const access = await company.resume(grant)
const files = []
for await (const file of access.files()) files.push(file)
execSync(command)

for (const file of files) {
  let size = 0
  for await (const chunk of access.stream(file)) size += chunk.length
  console.log(file.name, size)
}

await company.giveUp(grant)
await company.giveUp(grant)
await access.read(files[0]).catch((error) => console.log(error.reason))
console.log(process.resourceUsage().maxRSS)
