// Prints a TypeScript program that compiles only if each export of each entry is declared, and is not of the type any.
import { readFileSync } from 'node:fs'

const { name, exports } = JSON.parse(readFileSync('node_modules/@dcann/client/package.json', 'utf8'))

console.log('declare function typed<T>(value: T, ...isAny: 0 extends 1 & T ? [never] : []): void')
for (const [i, path] of Object.keys(exports).entries()) {
  const entry = name + path.slice(1)
  console.log(`import * as entry${i} from '${entry}'`)
  for (const member of Object.keys(await import(entry))) console.log(`typed(entry${i}.${member})`)
}
