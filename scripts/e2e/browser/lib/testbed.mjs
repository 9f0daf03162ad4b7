// The servers of all journeys, as real processes on loopback: two countries of one node under a root zone, two vaults,
// the example shop and the wallet's host.
import { execFile, spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

export const repository = fileURLToPath(new URL('../../../..', import.meta.url))
export const waitTimeout = 120_000

const dir = mkdtempSync(join(tmpdir(), 'dcann-journeys-'))
export const bin = process.env.JOURNEY_BIN ?? dir
const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('DCANN_'))
const env = { ...Object.fromEntries(inherited), XDG_DATA_HOME: dir }
const zoneDir = join(dir, 'zone')
const zoneRoot = join(zoneDir, '1.root.json')
const zone = ['--zone', zoneDir, '--zone-root', zoneRoot]

/** @type {Set<Server>} */
const servers = new Set()

process.on('exit', () => {
  for (const server of servers) server.process?.kill('SIGKILL')
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
})

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

/**
 * Polls until the result is truthy, and returns it. An error is retried.
 * @template T
 * @param {string} what
 * @param {() => T | Promise<T>} poll
 * @returns {Promise<T>}
 */
export async function until(what, poll) {
  let cause
  const deadline = Date.now() + waitTimeout
  while (Date.now() < deadline) {
    try {
      const answer = await poll()
      if (answer) return answer
    } catch (error) {
      cause = error
    }
    await pause(100)
  }

  throw new Error(`waited in vain for ${what}`, { cause })
}

/** Builds the programs, unless they are there. */
export async function build() {
  if (existsSync(join(bin, 'example-shop'))) return
  await promisify(execFile)('go', ['build', '-o', bin, './cmd/dcann', './cmd/example-shop'], { cwd: repository })
}

/** One process, which a journey may stop and start. */
export class Server {
  /** @type {import('node:child_process').ChildProcess | undefined} */
  process
  url = ''

  /**
   * @param {string} name
   * @param {string[]} command a program, and its arguments
   * @param {() => unknown} ready
   */
  constructor(name, command, ready) {
    this.label = name
    this.command = command
    this.ready = ready
    this.file = join(dir, `${name}.log`)
    servers.add(this)
  }

  /** Starts it unless it runs, and waits until it answers. */
  async start() {
    if (this.process) {
      this.process.kill('SIGCONT')
      return
    }

    rmSync(readyFile(this.label), { force: true })
    const log = openSync(this.file, 'a')
    const child = spawn(resolve(bin, this.command[0]), this.command.slice(1), { env, stdio: ['ignore', log, log] })
    closeSync(log)
    this.process = child
    await until(this.label, async () => child.exitCode !== null || (await this.ready()))
    if (child.exitCode !== null) throw new Error(`${this.label} has ended:\n${this.log()}`)
  }

  /** Ends it, so that connections are refused. */
  async stop() {
    const child = this.process
    this.process = undefined
    if (!child || child.exitCode !== null || child.signalCode !== null) return

    child.kill('SIGCONT')
    child.kill('SIGTERM')
    await once(child, 'exit')
  }

  /** Ends it for good, so that the next journey does not start it. */
  async remove() {
    servers.delete(this)
    await this.stop()
  }

  /** Makes it accept connections and never answer, until start. */
  freeze() {
    this.process?.kill('SIGSTOP')
  }

  log() {
    return readFileSync(this.file, 'utf8')
  }
}

/** @param {string} name */
const readyFile = (name) => join(dir, `${name}.ready`)

/**
 * Returns a dcann server that follows the testbed's root zone. It is not started yet.
 * @param {string} name
 * @param {string[]} args of a server of dcann
 */
export function dcannServer(name, args) {
  const command = ['dcann', ...args, ...zone, '--ready-file', readyFile(name)]
  if (['serve', 'gate', 'wallet'].includes(args[0])) command.push('--min-free', '32MiB')
  return new Server(name, command, () => existsSync(readyFile(name)))
}

/**
 * Runs dcann, and returns its output without the last newline. A failure has the members code and stderr.
 * @param {string[]} args
 * @param {{env?: Record<string, string>, input?: string}} [options]
 */
async function run(args, options = {}) {
  const running = promisify(execFile)(join(bin, 'dcann'), args, {
    cwd: dir,
    env: { ...env, ...options.env },
    maxBuffer: 1 << 28,
  })
  running.child.stdin?.on('error', () => {}).end(options.input) // a command need not read its input

  const { stdout } = await running
  return stdout.trimEnd()
}

let demoCount = 0

/**
 * Starts dcann demo, and returns it with the links that it prints last, and its file env. The caller stops it.
 * @param {string[]} [flags]
 */
export async function startDemo(flags = []) {
  demoCount++
  const name = `demo${demoCount}`
  await build()

  const link = /^ {3}(shop|wallet|explorer) +(http\S+)/gm
  /** @returns {Record<string, string>} */
  const links = () => Object.fromEntries([...demo.log().matchAll(link)].map((match) => match.slice(1)))
  /** @type {Server} */
  const demo = new Server(
    name,
    ['dcann', 'demo', '--http', '127.0.0.1:0', '--data', join(dir, name), ...flags],
    () => links().explorer,
  )
  await demo.start()
  return { links: links(), env: join(dir, name, 'env'), stop: () => demo.remove() }
}

/**
 * Runs dcann in the testbed's directory, under its root zone.
 * @param {string | string[]} command a text is split at spaces
 * @param {{country?: 'xz' | 'xy', wallet?: string, input?: string}} [options] wallet names a wallet directory
 */
export function dcann(command, { country = 'xz', wallet = 'nobody', input } = {}) {
  return run(typeof command === 'string' ? command.split(' ') : command, {
    input,
    env: {
      DCANN_REGISTRY: testbed[country].url,
      DCANN_WALLET: join(dir, 'wallets', wallet),
      DCANN_ZONE: zoneDir,
      DCANN_ZONE_ROOT: zoneRoot,
      DCANN_TIMEOUT: '2m',
      DCANN_RETRY: '2m',
      DCANN_PROOF_WAIT: '2m',
    },
  })
}

/**
 * @typedef {{id: string, name: string, key: string, rotation: string}} Organisation key is the file of its key sign-1
 */

let organisationCount = 0

/**
 * Registers an organisation, and returns when others can prove that.
 * @param {string} name
 * @param {string} flags of dcann org create, such as '--role recipient --domain localhost:1 --use PURPOSE:CLASS'
 * @param {{country?: 'xz' | 'xy', accredited?: boolean}} [options]
 * @returns {Promise<Organisation>}
 */
export async function register(name, flags, { country = 'xz', accredited = true } = {}) {
  organisationCount++
  const rotation = join(dir, `org${organisationCount}.pem`)
  const key = rotation.replace(/\.pem$/, '-sign.pem')
  await Promise.all([rotation, key].map((file) => run(['key', 'new', '--out', file])))

  const id = await dcann(
    ['org', 'create', '--rotation', rotation, '--sign-key', key, '--name', name, ...flags.split(' ')],
    { country },
  )
  if (accredited) {
    await dcann(`org status --accreditation-key ${country}/accreditation.pem --status active ${id}`, { country })
  }

  await dcann(['prove', id], { country })

  // While it collects offers, the wallet's host may have cached the record from just before its accreditation.
  if (accredited && testbed.wallet) {
    await until(`the wallet's host to see the accreditation of ${name}`, async () => {
      const response = await fetch(`${testbed.wallet.url.replace('dcann-wallet.', '')}/v1/records/${id}`)
      const { organisation } = await response.json()
      return organisation?.status === 'active'
    })
  }
  return { id, name, key, rotation }
}

/**
 * The servers, once startTestbed has returned. A change can be undone for 72 hours in xz, and for 3 seconds in xy. The
 * shop and Vault One are in xz, Vault Two is in xy. No URL ends in a slash.
 */
export const testbed = /** @type {{dir: string, xz: Server, xy: Server, wallet: Server,
  vault: Server & Organisation, vault2: Server & Organisation, shop: Server & Organisation}} */ ({ dir })

/**
 * Returns free ports below those of outgoing connections, so that a server that restarts finds its port free. No port
 * is returned twice.
 * @param {number} count
 */
export async function freePorts(count) {
  const ports = []
  while (ports.length < count) {
    const port = 20000 + Math.floor(Math.random() * 12000)
    if (await reserve(port)) ports.push(port)
  }
  return ports
}

/**
 * Checks that a TCP port is free, and holds the UDP port of the same number until the process ends, as dcann demo does.
 * Without that, a port that looks free may belong to a server that is stopped or yet to start.
 * @param {number} port
 */
async function reserve(port) {
  const socket = createSocket('udp4').unref()
  try {
    await once(socket.bind(port, '127.0.0.1'), 'listening')
    const server = createServer().listen(port, '127.0.0.1')
    await once(server, 'listening')
    await once(server.close(), 'close')
    return true
  } catch {
    socket.close()
    return false
  }
}

/**
 * Founds two countries and the root zone that lists them, and starts their nodes.
 * @param {number[]} ports two for each country
 */
async function startCountries(ports) {
  /** @param {string} text */
  const runLine = (text) => run(text.split(' '))
  const codes = /** @type {const} */ (['xz', 'xy'])
  await Promise.all(
    codes.map(async (code, i) => {
      const [peer, http] = ports.slice(2 * i).map((port) => `127.0.0.1:${port}`)
      await runLine(
        `cluster init --dir ${code} --country ${code} --log-host ${code}.localhost --node n1=${peer},${http}` +
          (code === 'xy' ? ' --recovery-window 3s' : ''),
      )
      writeFileSync(
        join(dir, `${code}.json`),
        await runLine(
          `zone entry --cluster ${code} --operator Registry-${code} --contact ops@example.org --endpoint http://${http}`,
        ),
      )
      testbed[code] = dcannServer(code, ['serve', '--config', join(dir, code, 'n1', 'node.yaml'), '--admin', 'off'])
      testbed[code].url = `http://${http}`
    }),
  )

  // Two of the board's three members sign the root zone, the list of countries.
  await Promise.all(['a', 'b', 'c', 'online'].map((name) => runLine(`zone key --out ${name}.pem`)))
  await runLine(
    'zone init --test --member a=a.pem --member b=b.pem --member c=c.pem --threshold 2 --online-key online.pem ' +
      '--country xz.json --country xy.json --decision 1 --reason founders --out first.json',
  )
  for (const name of ['a', 'b']) await runLine(`zone sign --key ${name}.pem first.json`)
  await runLine('zone publish --dir zone --key online.pem first.json')
  await Promise.all(
    codes.map(async (code) => {
      await testbed[code].start()
      await until(
        `${code} to follow the zone`,
        async () => (await fetch(`${testbed[code].url}/zone/timestamp.json`)).ok,
      )
    }),
  )
}

/**
 * Registers a provider, and starts its gate.
 * @param {string} member its name in the testbed
 * @param {string} name
 * @param {'xz' | 'xy'} country
 * @param {number} port
 */
export async function startVault(member, name, country, port) {
  const url = `http://localhost:${port}`
  const provider = await register(name, `--role provider --endpoint ${url}/`, { country })
  const server = dcannServer(member, [
    'gate',
    '--provider',
    provider.id,
    '--sign-key',
    `sign-1=${provider.key}`,
    '--http',
    `127.0.0.1:${port}`,
    '--data',
    join(dir, member),
    '--refresh',
    '1s',
    '--admin',
    'off',
  ])
  testbed[member] = Object.assign(server, provider, { url })
  await server.start()
  return testbed[member]
}

/**
 * @param {number} port
 * @param {string} wallet the URL to which the shop sends people
 */
async function startShop(port, wallet) {
  const url = `http://localhost:${port}`
  const shop = await register(
    'Corner Shop',
    `--role recipient --domain localhost:${port} --use ServicePersonalisation:PurchasesAndSpendingHabit ` +
      '--use DeliveryOfGoods:TelephoneNumber',
  )
  const server = new Server(
    'shop',
    [
      'example-shop',
      '-id',
      shop.id,
      '-key',
      shop.key,
      '-url',
      url,
      '-listen',
      `127.0.0.1:${port}`,
      '-wallet',
      `${wallet}/`,
      '-data',
      join(dir, 'shop'),
      ...zone,
    ],
    async () => (await fetch(`http://127.0.0.1:${port}/`)).ok,
  )
  testbed.shop = Object.assign(server, shop, { url })
  await server.start()
}

/**
 * Starts all servers.
 * @param {(port: number) => Promise<number>} front returns the port at which browsers reach the wallet's host
 */
export async function startTestbed(front) {
  await build()
  const [wallet, shop, vault, vault2, ...nodes] = await freePorts(8)
  await startCountries(nodes)
  testbed.wallet = dcannServer('wallet', [
    'wallet',
    'serve',
    '--listen',
    `127.0.0.1:${wallet}`,
    '--data',
    join(dir, 'host'),
    '--refresh',
    '1s',
    '--offers-refresh',
    '2s',
    '--log-level',
    'debug',
  ])
  testbed.wallet.ready = async () => (await fetch(`http://127.0.0.1:${wallet}/readyz`)).ok
  testbed.wallet.url = `http://dcann-wallet.localhost:${await front(wallet)}`
  await Promise.all([
    testbed.wallet.start(),
    startVault('vault', 'Vault One', 'xz', vault),
    startVault('vault2', 'Vault Two', 'xy', vault2),
    startShop(shop, testbed.wallet.url),
  ])
}

/** Starts what a journey has stopped or frozen. */
export async function restoreTestbed() {
  for (const server of servers) await server.start()
}

export async function stopTestbed() {
  await Promise.all([...servers].map((server) => server.stop()))
}
