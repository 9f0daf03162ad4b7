// Tests when a repair after a registry's restore must ask whether a thief has made the changes that it takes back.
import { deepStrictEqual } from 'node:assert'
import { test } from 'node:test'
import { undoneWithoutLockout } from '../page/model/repair.js'

const loss = { stored: {}, resumed: false, from: 4, wanted: { rotation: ['sheet', 'phone', 'tablet'] } }

const cases = {
  'a device that stays': { change: { seq: 4, signer: 'tablet' }, asks: true },
  'the sheet': { change: { seq: 4, signer: 'sheet' }, asks: true },
  'a device that the repair removes': { change: { seq: 4, signer: 'laptop' }, asks: false },
  'a device that signed before the backup': { change: { seq: 3, signer: 'tablet' }, asks: false },
  'a device whose change is kept': { change: { seq: 4, signer: 'tablet' }, resumed: true, asks: false },
}

for (const [name, { change, resumed = false, asks }] of Object.entries(cases)) {
  test(`a repair ${asks ? 'asks' : 'does not ask'} about the change of ${name}`, () => {
    deepStrictEqual(undoneWithoutLockout({ news: [change] }, { ...loss, resumed }), asks ? [change] : [])
  })
}
