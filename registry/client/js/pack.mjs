// npm pack runs this twice. "add" writes the licence and the type declarations, and "remove" deletes them again.
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, readdirSync, rmSync } from 'node:fs'

const compiler = 'node_modules/typescript/bin/tsc'
const entries = ['index.d.ts', 'provider/index.js', 'resolver.js', 'signed-records.js', 'company/index.js']

// These modules have no JSDoc types. index.d.ts declares their exports by hand.
const declaredByHand = ['bytes', 'history', 'jws', 'keys', 'registry', 'sign', 'strands']

function add() {
  if (!existsSync(compiler)) throw new Error('TypeScript is missing: run npm ci in this directory')
  remove() // tsc would read the declarations of an interrupted run instead of the sources

  const flags = '--allowJs --declaration --emitDeclarationOnly --strict --module nodenext --target es2024 --newLine lf'
  execFileSync(process.execPath, [compiler, ...flags.split(' '), ...entries], { stdio: 'inherit' })
  for (const name of declaredByHand) rmSync(`${name}.d.ts`, { force: true })

  copyFileSync('../../../LICENSE', 'LICENSE')
}

function remove() {
  const dirs = ['.', 'company', 'provider', 'lib']
  const files = dirs.flatMap((dir) => readdirSync(dir).map((name) => `${dir}/${name}`))
  const generated = files.filter((name) => name.endsWith('.d.ts') && name !== './index.d.ts')
  for (const name of [...generated, 'LICENSE']) rmSync(name, { force: true })
}

if (process.argv[2] === 'add') add()
else remove()
