// A new identity link: through an attestor's login, or from the file of one that checks people at a desk.
import { linkKinds } from '../../../../../registry/client/js/index.js'
import { beginLogin } from '../model/link-login.js'
import { keepLink, linkStrand, readSaved } from '../model/links.js'
import { Problem } from '../model/problem.js'
import { form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, choices, facts, field, list, note, notice, page, row } from '../ui/parts.js'
import { go } from '../ui/router.js'
import { countryName, t } from '../ui/text.js'
import { dotted, listOf } from '../ui/words.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'
import { routeOf } from './identities.js'

/** @import { LinkKind } from '../../../../../registry/client/js/claims.js' */
/** @import { Session } from '../model/session.js' */

/** The route of this screen. next is the one at which she goes on. @param {'add' | 'file'} way */
export const addRoute = (way, kind = '', next = '') =>
  `#/identities/${way}${kind && `/${kind}`}${kind && next && `/${encodeURIComponent(next)}`}`

/** @param {import('../ui/router.js').Context} context */
export default async function identityAdd({ session, params: [way, kind, wanted] }) {
  const next = wanted.startsWith('#') ? wanted : ''
  const vault = !linkStrand(session) && (await vaultChoice(session, t('linkAdd.vault')))
  const homeIn = (/** @type {FormData} */ data) =>
    vault ? { provider: chosenVault(data), invitation: invitationIn(data) } : undefined
  if (way === 'file') return fromFile(session, { kind, next, vault, homeIn })
  const { attestors, unreachable } = await session.host.attestors()
  const own = (/** @type {{ country: string }} */ { country }) => Number(country === session.passport.country)
  const logIn = async (/** @type {FormData} */ data) => {
    const [attestor, chosen] = [data.get('attestor'), /** @type {LinkKind} */ (kind || data.get('kind'))]
    if (!attestor || !chosen) throw new Problem('error.link.choose')
    const login = { attestor: String(attestor), kind: chosen, home: homeIn(data), next }
    location.assign(await beginLogin(session, login))
  }
  return page({ title: t(kind ? `link.get.${kind}` : 'links.add'), lead: t('linkAdd.lead'), back: next || '#/identities' },
    unreachable.length > 0 && notice('warning', t('linkAdd.unreached', { countries: listOf(unreachable.map(countryName)) })),
    attestors.length === 0 ? notice('info', t('linkAdd.none')) : form(t('linkAdd.go'), logIn,
      !kind && choices({ legend: t('linkAdd.kind'), name: 'kind' }, Object.keys(linkKinds).map((value) =>
        ({ value, label: t(`link.kind.${value}`), detail: t(`link.from.${value}`) }))),
      choices({ legend: t('linkAdd.attestor'), name: 'attestor' }, attestors.toSorted((a, b) => own(b) - own(a)).map((one) =>
        ({ value: one.id, label: one.name, detail: dotted(countryName(one.country), one.domain), checked: !attestors[1] }))),
      vault,
      note(t('linkAdd.note'))),
    list(row({ icon: 'upload', href: addRoute('file', kind, next), title: t('linkFile.title'), detail: t('linkFile.hint') })))
}

/**
 * @param {Session} session
 * @param {{ kind: string, next: string, vault: import('../ui/dom.js').Child,
 *   homeIn: (data: FormData) => import('../model/links.js').Home | undefined }} context
 */
function fromFile(session, { kind, next, vault, homeIn }) {
  const add = async (/** @type {FormData} */ data, /** @type {(text: string) => void} */ say) => {
    const [pasted, chosen] = [String(data.get('text')).trim(), /** @type {File} */ (data.get('file'))]
    if (!pasted === !chosen.name) throw new Problem('error.link.oneOf')
    const attestation = await readSaved(pasted || chosen)
    say(t('form.saving'))
    const file = await keepLink(session, attestation, homeIn(data))
    toast(t('link.kept'))
    await go(next || routeOf({ file }), { replace: true })
  }
  return page({ title: t('linkFile.title'), lead: t('linkFile.lead'), back: addRoute('add', kind, next) },
    card(facts([[t('linkFile.number'), h('span', { class: 'code number' }, session.id)]])),
    form(t('linkFile.add'), add,
      field({ label: t('linkFile.file') }, h('input', { type: 'file', name: 'file' })),
      field({ label: t('linkFile.text') }, h('textarea', { name: 'text', rows: 4, spellcheck: 'false', autocapitalize: 'none' })),
      vault))
}
