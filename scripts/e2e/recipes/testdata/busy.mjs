// For node --import: pauses the process while a request gets its socket, as a busy machine may.
import { ClientRequest } from 'node:http'

const { onSocket } = ClientRequest.prototype
ClientRequest.prototype.onSocket = function (...args) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
  onSocket.apply(this, args)
}
