// The last step of a new passport: the vault that is offered first when she adds data.
import { Problem } from '../model/problem.js'
import { button, form } from '../ui/actions.js'
import { choices, note, notice, page } from '../ui/parts.js'
import { proceed } from '../ui/router.js'
import { countryName, t } from '../ui/text.js'

/** @param {import('../ui/router.js').Context} context */
export default async function firstVault({ session, host }) {
  /** @type {{ providers: { id: string, name: string, country: string, domain?: string }[] | null }} */
  const { providers } = await host.file('providers.json').catch(() => ({}))
  const near = (/** @type {{ country: string }} */ vault) => Number(vault.country === session.passport.country)
  const vaults = (providers ?? []).toSorted((a, b) => near(b) - near(a))
  const head = { title: t('firstVault.title'), lead: t('firstVault.lead'), step: /** @type {[number, number]} */ ([5, 5]) }
  const ready = notice('good', t('firstVault.ready'))
  if (vaults.length === 0)
    return page(head, ready, note(t('firstVault.none')), button(t('continue'), proceed, { kind: 'primary' }))

  const choice = choices({ legend: t('firstVault.legend'), name: 'vault' }, vaults.map(({ id, name, country, domain }) => ({
    value: id,
    label: name,
    detail: [countryName(country), domain].filter(Boolean).join(' · '),
    checked: vaults.length === 1,
  })))
  // Her tick counts also if she leaves this screen without its buttons.
  choice.addEventListener('change', ({ target }) => session.store.set('vault', /** @type {HTMLInputElement} */ (target).value))
  const later = () => {
    session.store.remove('vault')
    return proceed()
  }
  return page(head, ready,
    form({ text: t('firstVault.done'), beside: [button(t('firstVault.later'), later, { kind: 'quiet' })] }, (data) => {
      if (!data.has('vault')) throw new Problem('error.firstVault')
      session.store.set('vault', data.get('vault'))
      return proceed()
    }, choice, note(t('firstVault.note'))))
}
