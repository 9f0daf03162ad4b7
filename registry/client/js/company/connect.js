// Opens TCP connections. Node.js's own method abandons an address after 250 ms, which is too soon for a distant vault.
import dns from 'node:dns'
import { once, setMaxListeners } from 'node:events'
import net from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

/** @import { Lookup } from './addresses.js' */

const attemptDelay = 250
const attemptTimeoutUnderMocks = 2000

/**
 * Connects to the first of a host's addresses that responds.
 * @param {AbortSignal} signal
 * @param {string} host
 * @param {number} port
 * @param {Lookup} [lookup]
 */
export async function connect(signal, host, port, lookup) {
  const addresses = await addressesOf(host, lookup)
  return race(signal, addresses, (signal, address) => openSocket(signal, host, port, address, addresses))
}

/**
 * Returns a host's addresses, with IPv4 and IPv6 in turn.
 * @param {string} host
 * @param {Lookup} [lookup]
 */
export async function addressesOf(host, lookup = dns.lookup) {
  if (net.isIP(host)) return [host]

  /** @type {dns.LookupAddress[]} */
  const found = await new Promise((resolve, reject) => {
    const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG // as in net.connect
    lookup(host, { all: true, hints }, (error, result) => (error ? reject(error) : resolve(result)))
  })

  const preferred = found.filter(({ family }) => family === found[0].family)
  const others = found.filter(({ family }) => family !== found[0].family)
  const alternating = preferred.flatMap((entry) => [entry, ...others.splice(0, 1)])
  return [...alternating, ...others].map(({ address }) => address)
}

/**
 * Starts an attempt every 250 ms, or as soon as the last has failed, and keeps the earlier ones running (RFC 8305).
 * If all fail, it throws the error of the first.
 * @param {AbortSignal} signal
 * @param {string[]} addresses
 * @param {(signal: AbortSignal, address: string) => Promise<net.Socket>} open
 */
export async function race(signal, addresses, open) {
  const controller = new AbortController()
  setMaxListeners(0, controller.signal)
  signal.addEventListener('abort', () => controller.abort())

  const ignore = () => undefined
  const attempts = []
  /** @type {net.Socket | undefined} */
  let winner
  try {
    for (const address of addresses) {
      signal.throwIfAborted()
      const attempt = open(controller.signal, address)
      attempts.push(attempt)

      const delay = sleep(attemptDelay, undefined, { ref: false })
      winner = await Promise.race([Promise.any(attempts), attempt, delay]).catch(ignore)
      if (winner) return winner
    }
    winner = await Promise.any(attempts)
    return winner
  } catch (error) {
    throw error instanceof AggregateError ? error.errors[0] : error
  } finally {
    controller.abort()
    for (const attempt of attempts) attempt.then((socket) => socket === winner || socket.destroy(), ignore)
  }
}

/**
 * Connects to one of a host's addresses.
 *
 * msw 3 and nock 15 report a connection at once, so the first attempt always wins. They open the real connection later,
 * with the same options. Node.js then gets all addresses, and tries one after the other.
 * @param {AbortSignal} signal
 * @param {string} host
 * @param {number} port
 * @param {string} address
 * @param {string[]} addresses
 */
async function openSocket(signal, host, port, address, addresses) {
  let candidates = [address]
  /** @type {net.LookupFunction} */
  const lookup = (name, options, callback) => {
    const found = candidates.map((address) => ({ address, family: net.isIP(address) }))
    process.nextTick(callback, null, found)
  }

  const socket = net.connect({
    host,
    port,
    lookup,
    noDelay: true,
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: attemptTimeoutUnderMocks,
  })
  try {
    await once(socket, 'connect', { signal })
    candidates = addresses
    return socket
  } catch (error) {
    socket.destroy()
    throw error
  }
}
