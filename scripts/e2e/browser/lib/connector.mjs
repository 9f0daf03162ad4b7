// Starts a company in the testbed with its connector (dcann connector), the OpenID Connect provider through which the
// company's applications sign holders in and read their data.
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { dcannServer, freePorts, register, testbed } from './testbed.mjs'

/** The class of each scope that a journey may name. */
const classes = {
  profile: 'Name',
  email: 'EmailAddress',
  address: 'PhysicalAddress',
  purchases: 'PurchasesAndSpendingHabit',
}

/**
 * Registers a company, and starts its connector. The login page suggests the testbed's wallet as "Test Wallet".
 * @param {string} name of the company
 * @param {object} options
 * @param {(keyof typeof classes)[]} options.scopes each application may ask for all of them
 * @param {{id: string, redirectURIs: string[], webhook?: string}[]} options.applications
 * @param {string[]} [options.actions] of every scope
 * @param {string} [options.wallet] another URL of the testbed's wallet
 */
export async function startConnector(name, { scopes, applications, actions = ['read'], wallet = testbed.wallet.url }) {
  const [port, apiPort] = await freePorts(2)
  const issuer = `http://localhost:${port}`
  const company = await register(
    name,
    `--role recipient --domain localhost:${port} --use ServiceProvision:${scopes.map((scope) => classes[scope]).join('+')}`,
  )
  const secrets = Object.fromEntries(applications.map(({ id }) => [id, randomBytes(24).toString('hex')]))
  const webhookSecret = `whsec_${randomBytes(32).toString('base64')}`
  const file = join(testbed.dir, `connector-${port}.yaml`)
  const config = {
    company: company.id,
    'sign-key': company.key,
    url: issuer,
    http: `127.0.0.1:${port}`,
    api: `127.0.0.1:${apiPort}`,
    data: `connector-${port}`,
    refresh: '1s',
    wallets: { 'Test Wallet': `${wallet}/` },
    'scope-defaults': { purpose: 'ServiceProvision', life: 'P90D', retention: 'P30D', action: actions },
    scopes: Object.fromEntries(
      scopes.map((scope) => [scope, scope === 'purchases' ? { shape: 'purchase', months: 12 } : {}]),
    ),
    applications: Object.fromEntries(
      applications.map(({ id, redirectURIs, webhook }) => [
        id,
        {
          secret: secrets[id],
          'redirect-uris': redirectURIs,
          scopes,
          ...(webhook ? { webhook, 'webhook-secret': webhookSecret } : {}),
        },
      ]),
    ),
  }
  writeFileSync(file, JSON.stringify(config, null, 2)) // JSON is valid YAML

  const server = dcannServer(`connector-${port}`, ['connector', '--config', file])
  await server.start()
  return {
    ...company,
    server,
    file,
    issuer,
    api: `http://127.0.0.1:${apiPort}`,
    secrets,
    webhookSecret,
    stop: () => server.remove(),
  }
}
