// The form that creates or edits a folder (a strand): its kinds of data, tags and visibility.
// The kinds are IRIs from a vocabulary, and are stored in a strand's `class`. A `special` kind is especially sensitive,
// and may not be public.
import { covers, isOpen } from '../../../../registry/client/js/index.js'
import { mayLackGate, unlistWithoutGate } from '../model/no-gate.js'
import { nameOf } from '../model/parties.js'
import { grantsAt, linkStrandId } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { addStrand, editStrand } from '../model/vaults.js'
import { form } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { choices, field, page } from '../ui/parts.js'
import { navigate } from '../ui/router.js'
import { locale, t } from '../ui/text.js'
import { folderName, kindName, slugOf } from '../ui/words.js'
import { grantsOf } from './data.js'
import { requireFolder } from './folder.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { Strand } from '../../../../registry/client/js/index.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

const commonKinds = [
  'PurchasesAndSpendingHabit',
  'Interest',
  'Contact',
  'Financial',
  'Health',
  'Location',
  'Picture',
  'PersonalDocuments',
  'Professional',
  'Education',
  'TravelHistory',
  'BrowsingBehaviour',
]

const maxKinds = 16
const maxTags = 16

/** @param {Context} context */
export default async function folderForm({ session, host, params: [id] }) {
  const existing = id ? requireFolder(session, id) : undefined
  const [{ classes }, vaultFields] = await Promise.all([
    host.file('vocabulary.json'),
    existing ? undefined : vaultChoice(session, t('form.vault')),
  ])

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  const submit = async (data, showProgress) => {
    const settings = readSettings(data, classes)
    const name = existing?.id ?? slugOf(String(data.get('name')).trim() || kindName(settings.class[0]))
    if (!/^[a-z]/.test(name)) throw new Problem('error.form.name')
    if (!existing && name === linkStrandId) throw new Problem('error.folder.taken')

    if (existing) {
      const saved = await saveEdit(session, existing, settings, showProgress)
      if (!saved) return
    } else {
      showProgress(t('form.saving'))
      await addStrand(session, { id: name, provider: chosenVault(data), ...settings }, invitationIn(data))
    }
    toast(t('form.saved'))
    await navigate(`#/data/${name}`, { replace: true })
  }

  const title = existing ? t('form.edit', { folder: folderName(id) }) : t('data.add')
  const back = existing ? `#/data/${id}` : '#/data'
  return page(
    { title, back },
    form(t(existing ? 'form.save' : 'form.add'), submit, folderFields(Object.keys(classes), existing), vaultFields),
  )
}

/**
 * Saves a folder's settings. Returns false if the holder declines a question.
 * @param {Session} session
 * @param {Strand} strand
 * @param {ReturnType<typeof readSettings>} settings
 * @param {ShowProgress} showProgress
 */
async function saveEdit(session, strand, settings, showProgress) {
  const turnsPrivate = strand.visibility === 'public' && settings.visibility !== 'public'
  const skipsGate = turnsPrivate && (await mayLackGate(session, strand.provider))
  const confirmed = skipsGate
    ? await confirm({
        title: t('form.noGate'),
        body: t('form.noGate.body', { vault: await nameOf(session, strand.provider) }),
        yes: t('form.save'),
      })
    : await confirmIfGrantsStop(session, { ...strand, ...settings })
  if (!confirmed) return false

  showProgress(t('form.saving'))
  if (skipsGate) await unlistWithoutGate(session, strand, settings)
  else await editStrand(session, strand, settings)
  return true
}

/**
 * @param {string[]} allKinds
 * @param {Strand} [existing]
 */
function folderFields(allKinds, existing) {
  const kinds = existing?.class ?? []
  const visibility = existing?.visibility ?? 'granted'
  const visibilities = ['granted', 'public'].map((value) => ({
    value,
    label: t(`folder.${value}`),
    detail: t(`form.${value}`),
    checked: value === visibility,
  }))

  return [
    kinds.length > 0 &&
      choices(
        { legend: t('form.kind'), name: 'class', several: true },
        kinds.map((iri) => ({ value: iri, label: kindName(iri), checked: true })),
      ),
    field(
      { label: t(kinds.length > 0 ? 'form.kind.more' : 'form.kind'), hint: t('form.kind.hint') },
      kindSelect(allKinds.filter((iri) => !kinds.includes(iri))),
    ),
    !existing &&
      field(
        { label: t('form.name'), hint: t('form.name.hint') },
        h('input', { name: 'name', maxlength: 32, autocomplete: 'off' }),
      ),
    field(
      { label: t('form.tags'), hint: t('form.tags.hint') },
      h('input', { name: 'tags', value: existing?.tags?.join(', '), autocomplete: 'off', autocapitalize: 'none' }),
    ),
    choices({ legend: t('form.visibility'), name: 'visibility' }, visibilities),
  ]
}

/**
 * A drop-down of kinds: the common ones first, then all in alphabetical order.
 * @param {string[]} kinds
 */
function kindSelect(kinds) {
  /** @param {string} value */
  const option = (value) => h('option', { value }, kindName(value))
  const collator = new Intl.Collator(locale())
  const frequent = commonKinds.flatMap((name) => kinds.filter((iri) => iri.endsWith(`#${name}`)))
  const alphabetical = kinds.toSorted((a, b) => collator.compare(kindName(a), kindName(b)))

  return h(
    'select',
    { name: 'class' },
    h('option', { value: '' }, t('form.choose')),
    h('optgroup', { label: t('form.kind.common') }, frequent.map(option)),
    h('optgroup', { label: t('form.kind.all') }, alphabetical.map(option)),
  )
}

/**
 * Reads and validates the form's kinds, tags and visibility.
 * @param {FormData} data
 * @param {Record<string, { special?: boolean }>} classes
 */
function readSettings(data, classes) {
  const kinds = data.getAll('class').map(String).filter(Boolean)
  const typed = String(data.get('tags'))
    .split(/[,;#\n]/)
    .map((tag) => tag.trim())
    .filter(Boolean)
  const tags = [...new Set(typed.map(slugOf))]
  const visibility = /** @type {Strand['visibility']} */ (data.get('visibility'))

  if (kinds.length === 0 || kinds.length > maxKinds) throw new Problem('error.form.kind')
  if (tags.length > maxTags || tags.includes('')) throw new Problem('error.form.tags')
  if (visibility === 'public' && kinds.some((iri) => classes[iri]?.special)) throw new Problem('error.form.special')
  return { class: kinds, tags, visibility }
}

/**
 * Asks first if a change would stop grants.
 * @param {Session} session
 * @param {Strand} strand as it is to be
 */
async function confirmIfGrantsStop(session, strand) {
  const grants = grantsOf(strand, await grantsAt(session, strand.provider))
  const affected = grants.filter(({ status, content }) => {
    if (status !== 'live') return false
    const losesPublicAccess = isOpen(content) && strand.visibility !== 'public'
    return !covers(content, strand.class) || losesPublicAccess
  })
  if (affected.length === 0) return true

  return confirm({
    title: t('form.stops.title'),
    body: t('form.stops', { count: affected.length }),
    yes: t('form.save'),
  })
}
