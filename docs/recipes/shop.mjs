// shop.mjs
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { Company, DcannError } from '@dcann/client/company'
import express from 'express'
import session from 'express-session'

const { COMPANY, SITE, RESOLVER, WALLET_URL, APP_URL } = process.env
const signingKey = readFileSync('sign.pem')
const company = new Company({ id: COMPANY, signingKey, resolver: RESOLVER, allowLocalhost: true }) // for the demo
const wanted = { purpose: 'ServicePersonalisation', classes: ['PurchasesAndSpendingHabit'], life: 'P90D' }
const app = express().use(session({ secret: randomUUID(), resave: false, saveUninitialized: false }))

app.get('/connect', async (req, res) => {
  const request = await company.request({ ...wanted, shapes: ['purchase'], redirectUri: `${SITE}/callback` })
  req.session.request = request.text
  res.redirect(request.link(WALLET_URL))
})

app.get('/callback', async (req, res) => {
  const access = await company.accept(req.session.request, req.url)
  delete req.session.request
  req.session.grant = access.grant.text // in production, store it with the customer's account
  res.redirect('/purchases')
})

app.get('/purchases', async (req, res) => {
  if (!req.session.grant) return res.redirect('/connect')
  const access = await company.resume(req.session.grant, { onReplaced: (grant) => (req.session.grant = grant.text) })
  const purchases = []
  for await (const purchase of access.records('purchase')) purchases.push(purchase)
  res.json(purchases)
})

app.use((error, req, res, next) => {
  if (!(error instanceof DcannError)) return next(error)
  console.error(error.message)
  res.status(error.retryable ? 503 : 403).json({ reason: error.reason })
})
app.listen(new URL(APP_URL).port, '127.0.0.1')
