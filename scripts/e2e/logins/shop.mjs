// A shop that signs users in with the OpenID Connect library that its argument names. /login starts the sign-in, and
// the last page shows the user's identifier and email address.
import express from 'express'

const { ISSUER: issuer, SECRET: secret, SHOP: url } = process.env
const app = express()

const libraries = {
  async 'passport-openidconnect'() {
    const { default: session } = await import('express-session')
    const { default: passport } = await import('passport')
    const { default: Strategy } = await import('passport-openidconnect')

    const options = {
      issuer,
      authorizationURL: `${issuer}/authorize`,
      tokenURL: `${issuer}/token`,
      clientID: 'app',
      clientSecret: secret,
      callbackURL: `${url}/callback`,
      scope: 'profile email',
      nonce: true,
    }
    const verify = (_, profile, done) => done(null, `${profile.id} ${profile.emails[0].value}`)
    passport.use(new Strategy(options, verify))

    app.use(session({ secret, resave: false, saveUninitialized: false }))
    app.get('/login', passport.authenticate('openidconnect'))
    app.get('/callback', passport.authenticate('openidconnect', { session: false }), (request, response) =>
      response.send(request.user),
    )
  },

  async 'Auth.js'() {
    const { ExpressAuth, getSession } = await import('@auth/express')

    const config = {
      secret,
      trustHost: true,
      basePath: '/auth',
      providers: [{ id: 'dcann', name: 'Passport', type: 'oidc', issuer, clientId: 'app', clientSecret: secret }],
      callbacks: { jwt: ({ token, profile }) => ({ ...token, name: profile?.sub ?? token.name }) },
    }

    app.use('/auth', ExpressAuth(config))
    app.get('/login', (_, response) => response.redirect('/auth/signin'))
    app.get('/', async (request, response) => {
      const session = await getSession(request, config)
      response.send(`${session?.user?.name} ${session?.user?.email}`)
    })
  },

  async 'better-auth'() {
    const { betterAuth } = await import('better-auth')
    const { fromNodeHeaders, toNodeHandler } = await import('better-auth/node')
    const { genericOAuth } = await import('better-auth/plugins/generic-oauth')

    const provider = {
      providerId: 'dcann',
      discoveryUrl: `${issuer}/.well-known/openid-configuration`,
      clientId: 'app',
      clientSecret: secret,
      scopes: ['openid', 'profile', 'email'],
      mapProfileToUser: (profile) => ({ name: profile.sub }),
    }
    const auth = betterAuth({
      baseURL: url,
      secret,
      telemetry: { enabled: false },
      plugins: [genericOAuth({ config: [provider] })],
    })

    app.all('/api/auth/*rest', toNodeHandler(auth))
    app.get('/login', async (_, response) => {
      const signIn = await auth.api.signInSocial({ body: { provider: 'dcann', callbackURL: '/' }, returnHeaders: true })
      response.append('Set-Cookie', signIn.headers.getSetCookie()).redirect(signIn.response.url)
    })
    app.get('/', async (request, response) => {
      const session = await auth.api.getSession({ headers: fromNodeHeaders(request.headers) })
      response.send(`${session?.user?.name} ${session?.user?.email}`)
    })
  },

  async 'express-openid-connect'() {
    const { default: library } = await import('express-openid-connect')
    app.use(
      library.auth({
        issuerBaseURL: issuer,
        baseURL: url,
        clientID: 'app',
        clientSecret: secret,
        secret,
        authRequired: false,
        httpTimeout: 120_000, // for a busy machine
        authorizationParams: { response_type: 'code' },
      }),
    )
    app.get('/', ({ oidc }, response) => response.send(`${oidc.user?.sub} ${oidc.user?.email}`))
  },
}

const setUp = libraries[process.argv[2]]
await setUp()
app.listen(Number(new URL(url).port), '127.0.0.1')
