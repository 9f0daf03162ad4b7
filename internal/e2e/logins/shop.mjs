// A shop that signs in with the library that its argument names. /login begins, and / shows who is signed in.
import express from 'express';

const { ISSUER: issuer, SECRET: secret, SHOP: url } = process.env;
const app = express();

const libraries = {
  async 'passport-openidconnect'() {
    const { default: session } = await import('express-session');
    const { default: passport } = await import('passport');
    const { default: Strategy } = await import('passport-openidconnect');
    passport.use(new Strategy({
      issuer, authorizationURL: `${issuer}/authorize`, tokenURL: `${issuer}/token`, clientID: 'app', clientSecret: secret,
      callbackURL: `${url}/callback`,
      scope: 'profile email', nonce: true,
    }, (_, profile, done) => done(null, `${profile.id} ${profile.emails[0].value}`)));
    app.use(session({ secret, resave: false, saveUninitialized: false }));
    app.get('/login', passport.authenticate('openidconnect'));
    app.get('/callback', passport.authenticate('openidconnect', { session: false }), (request, response) => response.send(request.user));
  },

  async 'Auth.js'() {
    const { ExpressAuth, getSession } = await import('@auth/express');
    const config = {
      secret, trustHost: true, basePath: '/auth',
      providers: [{ id: 'dcann', name: 'Passport', type: 'oidc', issuer, clientId: 'app', clientSecret: secret }],
      callbacks: { jwt: ({ token, profile }) => ({ ...token, name: profile?.sub ?? token.name }) },
    };
    app.use('/auth', ExpressAuth(config));
    app.get('/login', (_, response) => response.redirect('/auth/signin'));
    app.get('/', async (request, response) => {
      const user = (await getSession(request, config))?.user;
      response.send(`${user?.name} ${user?.email}`);
    });
  },

  async 'better-auth'() {
    const { betterAuth } = await import('better-auth');
    const { fromNodeHeaders, toNodeHandler } = await import('better-auth/node');
    const { genericOAuth } = await import('better-auth/plugins/generic-oauth');
    const auth = betterAuth({
      baseURL: url, secret, telemetry: { enabled: false },
      plugins: [genericOAuth({ config: [{
        providerId: 'dcann', discoveryUrl: `${issuer}/.well-known/openid-configuration`, clientId: 'app', clientSecret: secret,
        scopes: ['openid', 'profile', 'email'],
        mapProfileToUser: (profile) => ({ name: profile.sub }),
      }] })],
    });
    app.all('/api/auth/*rest', toNodeHandler(auth));
    app.get('/login', async (_, response) => {
      const begun = await auth.api.signInSocial({ body: { provider: 'dcann', callbackURL: '/' }, returnHeaders: true });
      response.append('Set-Cookie', begun.headers.getSetCookie()).redirect(begun.response.url);
    });
    app.get('/', async (request, response) => {
      const user = (await auth.api.getSession({ headers: fromNodeHeaders(request.headers) }))?.user;
      response.send(`${user?.name} ${user?.email}`);
    });
  },

  async 'express-openid-connect'() {
    const { default: library } = await import('express-openid-connect');
    app.use(library.auth({
      issuerBaseURL: issuer, baseURL: url, clientID: 'app', clientSecret: secret, secret, authRequired: false,
      httpTimeout: 120_000, // for a busy machine
      authorizationParams: { response_type: 'code' },
    }));
    app.get('/', ({ oidc }, response) => response.send(`${oidc.user?.sub} ${oidc.user?.email}`));
  },
};

await libraries[process.argv[2]]();
app.listen(Number(new URL(url).port), '127.0.0.1');
