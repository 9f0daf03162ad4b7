// shop.mjs
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { Company, DcannError } from '@dcann/client/company'
import express from 'express'
import session from 'express-session'

const { COMPANY, SITE, RESOLVER, WALLET_URL, APP_URL } = process.env
const signingKey = readFileSync('sign.pem')
const company = new Company({ id: COMPANY, signingKey, resolver: RESOLVER, allowLocalhost: true }) // for the demo
const wanted = { purpose: 'ServicePersonalisation', classes: ['PurchasesAndSpendingHabit'], life: 'P90D' }
const app = express().use(session({ secret: randomUUID(), resave: false, saveUninitialized: false }))

// Each file in this directory stands for a row of your database. In production, the row belongs to an account.
mkdirSync('grants', { recursive: true })

function save(file, { text, name, provider }) {
  const temporary = `grants/.${randomUUID()}` // a failed write must leave the stored grant whole
  writeFileSync(temporary, JSON.stringify({ text, name, provider }))
  renameSync(temporary, file)
}

app.get('/connect', async (req, res) => {
  const request = await company.request({ ...wanted, shapes: ['purchase'], redirectUri: `${SITE}/callback` })
  req.session.requests = { ...req.session.requests, [request.state]: request.text } // one for each tab
  res.redirect(request.link(WALLET_URL))
})

app.get('/callback', async (req, res) => {
  const { requests = {}, accepted = [] } = req.session
  if (accepted.includes(req.query.grant)) return res.redirect('/purchases') // a repeated callback

  const { grant } = await company.accept(requests[req.query.state], req.url, { signal: AbortSignal.timeout(20_000) })
  save(`grants/${grant.name}`, grant)
  delete requests[req.query.state]
  req.session.accepted = [...accepted, grant.name]
  req.session.grant = grant.text
  res.redirect('/purchases')
})

app.get('/purchases', async (req, res) => {
  const file = `grants/${req.session.accepted?.at(-1)}`
  if (!existsSync(file)) return res.redirect('/connect')

  const signal = AbortSignal.timeout(60_000)
  const { text } = JSON.parse(readFileSync(file, 'utf8'))
  const access = await company.resume(text, { onReplaced: (grant) => save(file, grant), signal })
  await company.checkSigner(req.session.grant, { signal }) // the customer may have removed this device
  const purchases = []
  for await (const purchase of access.records('purchase', { signal })) purchases.push(purchase)
  res.json(purchases)
})

app.post('/sign-out', (req, res) => req.session.destroy(() => res.sendStatus(204)))

app.use((error, req, res, next) => {
  if (!(error instanceof DcannError)) return next(error)
  console.error(error.message)
  if (error.reason === 'key-gone') req.session.destroy()
  res.status(error.retryable ? 503 : 403).json({ reason: error.reason })
})
app.listen(new URL(APP_URL).port, '127.0.0.1')
