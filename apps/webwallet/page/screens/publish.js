// Opens a folder to everyone, under a licence.
import { publish } from '../model/answer.js'
import { lookUpParty } from '../model/parties.js'
import { form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, choices, facts, field, notice, page, select } from '../ui/parts.js'
import { navigate } from '../ui/router.js'
import { t } from '../ui/text.js'
import { days, folderName, licences } from '../ui/words.js'
import { requireFolder } from './folder.js'

/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function publishScreen({ session, host, params: [id] }) {
  const strand = requireFolder(session, id)
  const [{ classes }, provider] = await Promise.all([
    host.file('vocabulary.json'),
    lookUpParty(session, strand.provider),
  ])
  const head = { title: t('publish.title'), back: `#/data/${id}` }
  // The folder (a strand) must say which kinds of data it holds (`class`), and none may be especially sensitive.
  if (!strand.class?.length) return page(head, notice('warning', t('error.form.kind')))
  if (strand.class.some((iri) => classes[iri]?.special)) return page(head, notice('warning', t('error.form.special')))

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    const signer = await session.grantSigner()
    showProgress(t('form.saving'))
    await publish(session, requireFolder(session, id), {
      signer,
      licence: String(data.get('licence')),
      days: Number(data.get('days')),
    })
    toast(t('publish.done'))
    await navigate(head.back, { replace: true })
  }

  const licenceOptions = Object.entries(licences).map(([name, value], i) => ({
    value,
    label: t(`licence.${name}`),
    detail: t(`licence.${name}.name`),
    checked: i === 0,
  }))
  const durations = [30, 90, 365].map((count) => ({ value: String(count), label: days(count) }))
  const address = `${provider.record?.endpoints?.[0].url}${strand.path}/`

  return page(
    { ...head, lead: t('publish.lead', { folder: folderName(id) }) },
    notice('warning', t('publish.copies')),
    form(
      { text: t('publish.yes'), icon: 'globe' },
      submit,
      choices({ legend: t('publish.licence'), name: 'licence' }, licenceOptions),
      field({ label: t('terms.long') }, select(durations, { name: 'days', value: '365' })),
      card(facts([[t('publish.address'), h('code', null, address)]])),
    ),
  )
}
