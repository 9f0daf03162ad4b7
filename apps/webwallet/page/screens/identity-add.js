// Adds an identity link: by logging in at an attestor, or from a file that an attestor has issued in person.
// An identity link is an attestation that ties the passport to an ID document, a phone line or a bank account.
import { linkKinds } from '../../../../registry/client/js/index.js'
import { beginLogin } from '../model/link-login.js'
import { linkStrand, parseAttestation, storeLink } from '../model/links.js'
import { Problem } from '../model/problem.js'
import { form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, choices, facts, field, list, note, notice, page, row } from '../ui/parts.js'
import { navigate } from '../ui/router.js'
import { countryName, t } from '../ui/text.js'
import { joinWithDots, listOf } from '../ui/words.js'
import { identityRoute } from './identities.js'
import { chosenHome, vaultChoice } from './vault-choice.js'

/** @import { LinkKind } from '../../../../registry/client/js/claims.js' */
/** @import { Home } from '../model/links.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Child } from '../ui/dom.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * @typedef {object} Options
 * @property {string} kind of the link, or '' if it is still to be chosen
 * @property {string} next the route to return to, or ''
 * @property {Child} vault the fields that choose a vault, if no link is stored yet
 * @property {(data: FormData) => Home | undefined} homeIn reads those fields
 */

/**
 * The route of this screen.
 * @param {'add' | 'file'} method
 * @param {string} [kind]
 * @param {string} [next] the route to return to
 */
export function addIdentityRoute(method, kind = '', next = '') {
  if (!kind) return `#/identities/${method}`
  if (!next) return `#/identities/${method}/${kind}`
  return `#/identities/${method}/${kind}/${encodeURIComponent(next)}`
}

/** @param {Context} context */
export default async function addIdentityScreen({ session, params: [method, kind, returnTo] }) {
  const next = returnTo.startsWith('#') ? returnTo : ''
  const vaultFields = linkStrand(session) ? undefined : await vaultChoice(session, t('linkAdd.vault'))
  /** @param {FormData} data */
  const homeIn = (data) => (vaultFields ? chosenHome(data) : undefined)

  const options = { kind, next, vault: vaultFields, homeIn }
  return method === 'file' ? filePage(session, options) : loginPage(session, options)
}

/**
 * Asks for an attestor, and sends the holder to its login.
 * @param {Session} session
 * @param {Options} options
 */
async function loginPage(session, { kind, next, vault: vaultFields, homeIn }) {
  const { attestors, unreachable } = await session.host.attestors()
  const inOwnCountry = (/** @type {{ country: string }} */ { country }) => Number(country === session.passport.country)
  const attestorOptions = attestors
    .toSorted((a, b) => inOwnCountry(b) - inOwnCountry(a))
    .map(({ id, name, country, domain }) => ({
      value: id,
      label: name,
      detail: joinWithDots(countryName(country), domain),
      checked: attestors.length === 1,
    }))

  const kindOptions = Object.keys(linkKinds).map((value) => ({
    value,
    label: t(`link.kind.${value}`),
    detail: t(`link.from.${value}`),
  }))

  /** @param {FormData} data */
  async function logIn(data) {
    const attestor = data.get('attestor')
    const chosen = /** @type {LinkKind} */ (kind || data.get('kind'))
    if (!attestor || !chosen) throw new Problem('error.link.choose')
    const login = { attestor: String(attestor), kind: chosen, home: homeIn(data), next }
    location.assign(await beginLogin(session, login))
  }

  return page(
    { title: t(kind ? `link.get.${kind}` : 'links.add'), lead: t('linkAdd.lead'), back: next || '#/identities' },
    unreachable.length > 0 &&
      notice('warning', t('linkAdd.unreached', { countries: listOf(unreachable.map(countryName)) })),
    attestors.length === 0
      ? notice('info', t('linkAdd.none'))
      : form(
          t('linkAdd.go'),
          logIn,
          !kind && choices({ legend: t('linkAdd.kind'), name: 'kind' }, kindOptions),
          choices({ legend: t('linkAdd.attestor'), name: 'attestor' }, attestorOptions),
          vaultFields,
          note(t('linkAdd.note')),
        ),
    list(
      row({
        icon: 'upload',
        href: addIdentityRoute('file', kind, next),
        title: t('linkFile.title'),
        detail: t('linkFile.hint'),
      }),
    ),
  )
}

/**
 * Takes an attestation as a file or as pasted text.
 * @param {Session} session
 * @param {Options} options
 */
function filePage(session, { kind, next, vault: vaultFields, homeIn }) {
  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  const add = async (data, showProgress) => {
    const pasted = String(data.get('text')).trim()
    const upload = /** @type {File} */ (data.get('file'))
    const hasExactlyOne = Boolean(pasted) !== Boolean(upload.name)
    if (!hasExactlyOne) throw new Problem('error.link.oneOf')

    const attestation = await parseAttestation(pasted || upload)
    showProgress(t('form.saving'))
    const file = await storeLink(session, attestation, homeIn(data))
    toast(t('link.kept'))
    await navigate(next || identityRoute({ file }), { replace: true })
  }

  return page(
    { title: t('linkFile.title'), lead: t('linkFile.lead'), back: addIdentityRoute('add', kind, next) },
    card(facts([[t('linkFile.number'), h('span', { class: 'code number' }, session.id)]])),
    form(
      t('linkFile.add'),
      add,
      field({ label: t('linkFile.file') }, h('input', { type: 'file', name: 'file' })),
      field(
        { label: t('linkFile.text') },
        h('textarea', { name: 'text', rows: 4, spellcheck: 'false', autocapitalize: 'none' }),
      ),
      vaultFields,
    ),
  )
}
