// Decides where a gate may be. A provider chooses its gate's URL, and must not reach the company's network with it.
import { lookup } from 'node:dns'
import { BlockList, isIP, isIPv4 } from 'node:net'
import { check, DcannError } from './errors.js'

/** @typedef {(host: string, options: any, callback: (...result: any[]) => void) => void} Lookup as dns.lookup */

/** @param {string[]} ranges */
function subnets(ranges) {
  const list = new BlockList()
  for (const range of ranges) {
    const [address, bits] = range.split('/')
    list.addSubnet(address, Number(bits), isIPv4(address) ? 'ipv4' : 'ipv6')
  }
  return list
}

const globalUnicast = subnets(['2000::/3'])
const specialPurpose = subnets([
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.88.99.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '224.0.0.0/3',
  '2001::/23',
  '2001:db8::/32',
  '2002::/16',
  '3fff::/20',
])

/** @param {string} address */
export function isPublic(address) {
  if (isIPv4(address)) return !specialPurpose.check(address, 'ipv4')
  return globalUnicast.check(address, 'ipv6') && !specialPurpose.check(address, 'ipv6')
}

/** @param {string} address */
const isLoopback = (address) => address === '127.0.0.1' || address === '::1'

/**
 * Checks a gate's URL, and returns the DNS lookup for its socket. The socket connects only to what that lookup has
 * checked, so a second DNS response cannot change the address.
 * @param {URL} url
 * @param {boolean} allowLocalhost
 * @returns {(host: string, options: any, callback: (...result: any[]) => void) => void}
 */
export function guardedLookup(url, allowLocalhost) {
  const isLocal = allowLocalhost && url.hostname === 'localhost'
  const isAllowed = isLocal ? isLoopback : isPublic
  const hint = url.hostname === 'localhost' ? ': for the demo, set allowLocalhost' : ''
  const message = `the gate at ${url.origin} has no public https address${hint}`
  check(isLocal || url.protocol === 'https:', 'private-address', message)

  // Node.js skips the lookup for a literal address.
  const literal = url.hostname.replace(/^\[|\]$/g, '')
  check(!isIP(literal) || isAllowed(literal), 'private-address', message)

  return (host, options, callback) => {
    lookup(host, { family: options.family, hints: options.hints, all: true }, (error, found) => {
      if (error) return callback(error)

      // IPv4 comes first: many proxies have no IPv6, and under nock 14 only a first attempt can succeed.
      const allowed = found.filter(({ address }) => isAllowed(address)).sort((a, b) => a.family - b.family)
      if (allowed.length === 0) callback(new DcannError('private-address', message))
      else if (options.all) callback(null, allowed)
      else callback(null, allowed[0].address, allowed[0].family)
    })
  }
}
