// Tests that the wallet remembers the holder's answer about the sign of a file's amounts, and only for that file.
import { deepStrictEqual } from 'node:assert'
import { test } from 'node:test'
import { fingerprintOf, rememberSigns, signsFor } from '../page/model/import-signs.js'

const fingerprint = (name, text) => fingerprintOf([new File([text], name)])

test('a sign applies to the same contents under any name, and to no other file', async () => {
  const store = new Map()
  const answers = { layout: { sign: 'spent', currency: 'USD' }, other: { currency: 'EUR' } }
  rememberSigns(store, await fingerprint('march.csv', 'Bistro,48.00'), answers)

  deepStrictEqual(signsFor(store, await fingerprint('march (1).csv', 'Bistro,48.00')), { layout: { sign: 'spent' } })
  deepStrictEqual(signsFor(store, await fingerprint('march.csv', 'Bistro,49.00')), {})
})

test('files without a fingerprint share no sign', () => {
  const store = new Map()
  rememberSigns(store, undefined, { layout: { sign: 'spent' } })
  deepStrictEqual(signsFor(store, undefined), {})
})
