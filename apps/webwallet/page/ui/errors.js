// Turns any error into words that say what happened and what to do.
import { PassportFull, Refusal, RegistryError, SheetError } from '../../../../registry/client/js/index.js'
import { isOutage, Problem } from '../model/problem.js'
import { h } from './dom.js'
import { dateTime, durationText, hasText, t } from './text.js'

/** The errors after which the recovery sheet is the way into the passport. */
const needingSheet = ['error.passkey.missing', 'error.passkey.noKeys', 'error.passkey.unlisted']

/**
 * Returns a link to the screen that helps after an error, if there is one.
 * @param {unknown} error
 */
export function remedyLink(error) {
  if (!(error instanceof Problem) || !needingSheet.includes(error.key)) return undefined
  return h('div', null, h('a', { href: '#/add-device' }, t('welcome.useSheet')))
}

/**
 * Returns the message for an error. A server's own text is never shown: it is in another language, and may be hostile.
 * @param {any} error
 * @returns {string}
 */
export function explain(error) {
  // A passkey failed at once, as it does in an app's embedded browser.
  if (error?.mayBeEmbedded) return `${t(error.key)} ${t('embedded.advice')}`
  if (error instanceof Problem) return t(error.key, error.parameters)
  if (error instanceof SheetError) {
    return t(`error.sheet.${error.fault}`, { place: error.place, next: (error.place ?? 0) + 1 })
  }
  if (error instanceof PassportFull) return t(`error.full.${error.list}`)

  if (error?.reason === 'damaged' && error.file) return t('error.file.damaged', { name: error.file })
  if (error instanceof Refusal && error.ended) return t('error.grant.unreceipted')
  if (error?.mayHaveNoGate) return t('error.gate.not-discovered')
  if (error?.reason === 'quota' && error.retryAfter > 0) {
    return t('error.gate.quota.versions', { time: dateTime(Date.now() + error.retryAfter * 1000) })
  }

  // Most refusals of a registry or a gate (a vault's server) have a text of their own.
  const wait = durationText((error?.retryAfter || 60) * 1000)
  const key = error instanceof RegistryError ? `error.registry.${error.kind}` : `error.gate.${error?.reason}`
  if (hasText(key)) return t(key, { wait })

  if (error instanceof Refusal) return t(error.temporary ? 'error.gate.unavailable' : 'error.gate.refused')
  if (isOutage(error)) return t('error.network')
  if (error instanceof RegistryError) return t('error.registry.refused')

  console.error(error)
  return t('error.unexpected')
}
