// The same as with-msw.mjs, with nock.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import http from 'node:http'
import nock from 'nock'

nock('http://localhost').get('/payments').reply(204)

const [response] = await once(http.get('http://localhost/payments'), 'response')
assert.equal(response.resume().statusCode, 204)
