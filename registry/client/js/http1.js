// Node.js keeps using an HTTP/2 connection after a request on it has timed out. If the network has dropped that connection, as a
// NAT or a failover does, all later requests fail too. With HTTP/1.1, a timeout closes the connection.

/**
 * fetch, which in Node.js speaks only HTTP/1.1. It still uses the global dispatcher, with its proxy and mocks.
 *
 * @param {RequestInfo | URL} address
 * @param {RequestInit} [init]
 */
export function fetchHTTP1(address, init) {
  void Response // Node.js makes the dispatcher when it loads the classes of fetch
  const shared = Reflect.get(globalThis, Symbol.for('undici.globalDispatcher.2'))
  if (!shared) return fetch(address, init)

  const dispatcher = {
    isMockActive: shared.isMockActive,
    dispatch: (/** @type {object} */ request, /** @type {object} */ handler) =>
      shared.dispatch({ ...request, allowH2: false }, handler),
  }
  return fetch(address, /** @type {RequestInit} */ ({ ...init, dispatcher }))
}
