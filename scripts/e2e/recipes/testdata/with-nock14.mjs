// The same as with-msw.mjs, with nock 14. Like msw 2, it intercepts at the agent, and not at the socket.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import http from 'node:http'
import nock from 'nock14'

nock('http://localhost').get('/payments').reply(204)

const [response] = await once(http.get('http://localhost/payments'), 'response')
assert.equal(response.resume().statusCode, 204)
