// A tab that is open while its host gets another release.

/**
 * Reloads the page if a module has failed to load because the host no longer has this release. It does not return then.
 * @param {unknown} error
 */
export async function followUpgrade(error) {
  if (!(error instanceof TypeError && /module/i.test(error.message))) return // browsers tell no more than this
  const answer = await fetch(import.meta.url, { cache: 'no-store', signal: AbortSignal.timeout(15_000) }).catch(() => undefined)
  if (answer?.status !== 404) return
  location.reload()
  await new Promise(() => {})
}
