// msw 2 and nock 14 call an agent's createConnection themselves, and need a socket at once. They get this stand-in.
import { Duplex } from 'node:stream'

/** @import { Socket } from 'node:net' */

/** Forwards to a socket that is still connecting. It serves one request, and never enters a pool. */
export class PendingSocket extends Duplex {
  #opened
  #connecting
  /** @type {Socket | undefined} */
  #socket

  /**
   * @param {Promise<Socket>} opened
   * @param {AbortSignal} connecting fires if the request has ended without a response
   */
  constructor(opened, connecting) {
    super({ allowHalfOpen: false })
    this.#opened = opened
    this.#connecting = connecting
  }

  /**
   * The stream calls no other method until this one is done.
   * @param {(error?: Error) => void} done
   */
  _construct(done) {
    // Once the request has ended, nobody listens for an error any more.
    const fail = (/** @type {Error} */ error) => {
      if (this.#connecting.aborted) this.destroy()
      done(this.destroyed ? undefined : error)
    }

    this.#opened.then((socket) => {
      this.#socket = socket
      socket.on('data', (chunk) => {
        if (!this.push(chunk)) socket.pause()
      })
      socket.on('end', () => this.push(null))
      socket.on('error', (error) => this.destroy(error))
      done()
    }, fail)
  }

  _read() {
    this.#socket?.resume()
  }

  /** @type {Duplex['_write']} */
  _write(chunk, encoding, done) {
    this.#socket?.write(chunk, encoding, done)
  }

  /** @type {Duplex['_destroy']} */
  _destroy(error, done) {
    this.#socket?.destroy()
    done(error)
  }

  address() {
    return this.#socket?.address() ?? {}
  }
}
