// Prints a TypeScript program that compiles only if each export of each entry is declared, and is not of the type any.
import { readFileSync } from 'node:fs'

const { name, exports } = JSON.parse(readFileSync('node_modules/@dcann/client/package.json', 'utf8'))

// "0 extends 1 & T" is true only if T is any. typed() then needs a second argument, so its call does not compile.
console.log('declare function typed<T>(value: T, ...isAny: 0 extends 1 & T ? [never] : []): void')

for (const [i, path] of Object.keys(exports).entries()) {
  const entry = name + path.slice(1) // "./resolver" becomes "@dcann/client/resolver"
  const module = await import(entry)
  console.log(`import * as entry${i} from '${entry}'`)
  for (const member of Object.keys(module)) console.log(`typed(entry${i}.${member})`)
}
