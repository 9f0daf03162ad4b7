// For node --import: mocks another service with msw, and lets all other requests pass, as a company's test suite does.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import http from 'node:http'
import * as msw from 'msw'
import { setupServer } from 'msw/node'

const payments = 'http://localhost/payments'
const handler = msw.http.get(payments, () => new msw.HttpResponse(null, { status: 204 }))
setupServer(handler).listen({ onUnhandledFrame: 'bypass' })

const [response] = await once(http.get(payments), 'response')
assert.equal(response.resume().statusCode, 204)
