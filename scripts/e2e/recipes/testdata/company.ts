// Compiles only if the company library has precise types.
import { Company, DcannError, type Access, type Grant, type Reason, type VaultFile } from '@dcann/client/company'
import type { Status } from '@dcann/client/company'

export async function total(company: Company, stored: string, save: (grant: Grant) => Promise<void>): Promise<number> {
  const access: Access = await company.resume(stored, { onReplaced: save })
  let items = 0
  for await (const purchase of access.records('purchase', { from: '2026-01' })) {
    items += purchase.orderQuantity
    // @ts-expect-error: an amount is a string
    purchase.price.toFixed()
  }

  // @ts-expect-error: there is no such shape
  access.records('purchases')
  // @ts-expect-error: required options are missing
  await company.request({ purpose: 'Marketing' })
  return items
}

export const read = (access: Access, file: VaultFile): Promise<Uint8Array> => access.read(file, { maxBytes: 100 })
export const canRetry = (error: unknown): boolean => error instanceof DcannError && error.retryable

export async function ended(company: Company, grant: Grant, cursor?: string): Promise<string[]> {
  const changes = await company.changes(grant.provider, cursor, { onReset() {}, signal: AbortSignal.timeout(5000) })
  return changes.grants
}

export async function hasEnded(company: Company, grant: Grant): Promise<boolean> {
  const status: Status = await company.status(grant.text, { signal: AbortSignal.timeout(5000) })
  // @ts-expect-error: there is no such state
  if (status.state === 'revoked') return true
  return status.state === 'ended'
}

export function reasons(error: DcannError, known: Reason): boolean {
  // @ts-expect-error: there is no such reason
  error.hasReason('revokd')

  const text: string = error.reason
  return error.hasReason('revoked', known) || error.reason === 'from-a-newer-gate' || text === error.requestId
}
