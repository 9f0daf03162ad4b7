// Requests that a journey makes itself, and faults that it injects into a page's requests.
import { testbed } from './testbed.mjs'

/**
 * Returns a URL of the wallet's host for Node.js, which cannot resolve subdomains of localhost.
 * @param {string} path
 */
export const hostURL = (path) => testbed.wallet.url.replace('dcann-wallet.', '') + path

/**
 * @param {string} url
 * @param {RequestInit} [options]
 */
export async function fetchText(url, options) {
  const response = await fetch(url, options)
  return response.text()
}

/**
 * @param {string} url
 * @param {RequestInit} [options]
 */
export async function fetchJSON(url, options) {
  const response = await fetch(url, options)
  return response.json()
}

/**
 * A route handler that lets the request reach the server, and drops the response.
 * @param {import('playwright-core').Route} route
 */
export async function dropResponse(route) {
  await route.fetch()
  await route.abort()
}
