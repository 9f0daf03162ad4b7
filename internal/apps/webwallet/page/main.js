// Starts the wallet. screens/ has what she sees, model/ what the wallet does, ui/ the parts that screens are made of.
import { Host } from './model/host.js'
import { Problem } from './model/problem.js'
import { routes, tabs } from './routes.js'
import { drawFrame, mountFrame } from './ui/frame.js'
import { notice, page } from './ui/parts.js'
import { failure, show, start } from './ui/router.js'
import { t, useLanguage } from './ui/text.js'

async function checkBrowser() {
  if (!isSecureContext || /^[\d.]+$|^\[/.test(location.hostname)) throw new Problem('error.address')
  try {
    await crypto.subtle.generateKey('Ed25519', false, ['sign'])
  } catch {
    throw new Problem('error.browser')
  }
  if (!window.PublicKeyCredential || !navigator.locks) throw new Problem('error.browser')
}

const home = () => tabs.map(({ name }) => `#/${name}`).find((hash) => routes.some((route) => route.hash.test(hash))) ?? ''

// A request's first screen would otherwise wait for two more rounds of modules. A failure shows when they are needed.
if (location.hash.startsWith('#request=')) Promise.allSettled([import('./screens/welcome.js'), import('./screens/company-login.js')])

mountFrame()
try {
  await useLanguage()
  if (window.top !== window.self) {
    // The host forbids frames too, but a proxy may drop its header.
    show(page({ title: t('app') }, notice('danger', t('error.framed'))))
  } else {
    const [host] = await Promise.all([Host.load(location.origin), checkBrowser()])
    start({ routes, host, home, frame: drawFrame })
  }
} catch (error) {
  show(failure(error, () => location.reload()))
}
