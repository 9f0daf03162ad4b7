// An OpenID Connect provider (npm's oidc-provider) that stands for an attestor's existing login. It asks only for a
// name.
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import Provider from 'oidc-provider'

const form = `<!doctype html><title>Log in</title><h1>Log in</h1><form method="post"><label>Customer <input name="name"></label>
  <button>Log in</button> <button name="cancel">Cancel</button></form>`

/**
 * Starts the provider on loopback, and returns a function that stops it.
 * @param {number} port
 * @param {{client_id: string, client_secret: string, redirect_uris: string[]}} client
 * @param {Record<string, object>} customers the claims of each
 */
export async function startLogin(port, client, customers) {
  const provider = new Provider(`http://localhost:${port}`, {
    clients: [client],
    jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
    cookies: { keys: [randomUUID()] },
    claims: { phone: ['phone_number', 'phone_number_verified'], profile: ['name'], email: ['email'] },
    features: { devInteractions: { enabled: false } },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, sub) => {
      if (!customers[sub]) return undefined
      return { accountId: sub, claims: () => ({ sub, ...customers[sub] }) }
    },
  })

  // The library serves everything but the login form. Submitting the form logs in and consents to all scopes.
  const serve = provider.callback()
  const server = createServer(async (incoming, outgoing) => {
    if (!incoming.url?.startsWith('/interaction/')) return serve(incoming, outgoing)
    if (incoming.method === 'GET') return outgoing.writeHead(200, { 'content-type': 'text/html' }).end(form)

    const typed = new URLSearchParams(await text(incoming))
    if (typed.has('cancel')) return provider.interactionFinished(incoming, outgoing, { error: 'access_denied' })

    const accountId = typed.get('name') ?? ''
    const grant = new provider.Grant({ accountId, clientId: client.client_id })
    const { params } = await provider.interactionDetails(incoming, outgoing)
    grant.addOIDCScope(params.scope)

    const grantId = await grant.save()
    return provider.interactionFinished(incoming, outgoing, { login: { accountId }, consent: { grantId } })
  })

  await once(server.listen(port, '127.0.0.1'), 'listening')
  return () => server.close().closeAllConnections()
}
