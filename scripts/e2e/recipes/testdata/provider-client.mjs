// Has the commands accept and withdraw of provider.mjs, but uses @dcann/client. The command queue makes many calls at once.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { importKey, readDisclosure } from '@dcann/client'
import { Provider } from '@dcann/client/provider'

const [command, keyFile, kid, passport, disclosure, path] = process.argv.slice(2)
const key = await importKey(readFileSync(keyFile, 'utf8'))
const provider = new Provider({ id: kid.split('#')[0], key, registry: process.env.DCANN_REGISTRY })

async function queue() {
  const { digest, strand } = await readDisclosure(disclosure)
  await assert.rejects(provider.accept(passport, { disclosure }), /give either path/)
  await assert.rejects(provider.accept(passport, { id: 'unknown', path }), /shows no strand unknown/)
  await assert.rejects(provider.withdraw(passport, { disclosure: disclosure.slice(0, 30) }), /incomplete or damaged/)

  await Promise.all([
    provider.accept(passport, { id: strand.id, path: `${path}/` }),
    provider.withdraw(passport, { digest }),
    provider.accept(passport, { digest, path }),
    provider.accept(passport, { disclosure, anyPath: true }),
    provider.withdraw(passport, { id: strand.id }),
  ])
}

const commands = {
  accept: () => provider.accept(passport, { disclosure, path }),
  withdraw: () => provider.withdraw(passport, { disclosure }),
  queue,
}
await commands[command]()
