// Tests dcann demo in a browser, and checks its main screens.
import { checkScreen, test } from '../lib/index.mjs'
import { followDemo } from './steps-demo.mjs'

test(
  "a newcomer follows the demo's links: she connects, buys, sees who looked, and revokes",
  () => followDemo(checkScreen),
  {
    testbed: false,
  },
)
