// Starts the wallet. screens/ has what the holder sees, model/ what the wallet does, ui/ the parts that screens are
// made of.
import { Host } from './model/host.js'
import { Problem } from './model/problem.js'
import { routes } from './routes.js'
import { drawFrame, mountFrame, tabs } from './ui/frame.js'
import { notice, page } from './ui/parts.js'
import { errorPage, hasPendingRequest, show, start } from './ui/router.js'
import { t, useLanguage } from './ui/text.js'
import { followUpgrade } from './ui/upgrade.js'

/** Throws unless the browser has Ed25519 and Web Locks. */
async function checkBrowser() {
  try {
    await crypto.subtle.generateKey('Ed25519', false, ['sign'])
  } catch {
    throw new Problem('error.browser')
  }

  if (!navigator.locks) throw new Problem('error.browser')
}

/** The route of the first tab. */
const home = () =>
  tabs.map(({ name }) => `#/${name}`).find((hash) => routes.some((route) => route.hash.test(hash))) ?? ''

// For a company's request, preload the modules of its first screen. The host (the server) lists them in a template.
const opensRequest = location.hash.startsWith('#request=') || hasPendingRequest()
if (opensRequest) document.head.append(document.querySelector('template')?.content ?? '')
addEventListener('unhandledrejection', ({ reason }) => followUpgrade(reason))

mountFrame()
try {
  const hostLoading = Host.load(location.origin)
  // If the host fails to load, the error is thrown below, once the language for its message is there.
  await Promise.all([useLanguage(undefined, opensRequest), hostLoading.catch(() => {})])

  const isIpAddress = /^[\d.]+$|^\[/.test(location.hostname)
  if (window.top !== window.self) {
    // The host forbids frames too, but a proxy may drop its header.
    show(page({ title: t('app') }, notice('danger', t('error.framed'))))
  } else if (!isSecureContext || isIpAddress) {
    throw new Problem('error.address')
  } else if (!window.PublicKeyCredential) {
    const { noPasskeys } = await import('./screens/no-passkeys.js')
    show(noPasskeys())
  } else {
    const [host] = await Promise.all([hostLoading, checkBrowser()])
    start({ routes, host, home, frame: drawFrame })
  }
} catch (error) {
  show(errorPage(error, () => location.reload()))
}
