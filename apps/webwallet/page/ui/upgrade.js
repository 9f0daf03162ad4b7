// Handles a tab that stays open while its host is upgraded to another release.

/**
 * Reloads the page if a module has failed to load because the host no longer has this release. It does not return then.
 * @param {unknown} error
 */
export async function followUpgrade(error) {
  const isFailedImport = error instanceof TypeError && /module/i.test(error.message) // browsers tell no more than this
  if (!isFailedImport) return

  // This module's own URL answers 404 once its release is gone.
  const response = await fetch(import.meta.url, { cache: 'no-store', signal: AbortSignal.timeout(15_000) }).catch(
    () => undefined,
  )
  if (response?.status !== 404) return

  location.reload()
  await new Promise(() => {})
}
