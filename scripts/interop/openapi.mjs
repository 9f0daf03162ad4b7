// OpenAPI: the description that a node serves, read by the programs that people make their clients with.
import { execFile } from 'node:child_process'
import { strictEqual } from 'node:assert'
import { writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import parser from '@apidevtools/swagger-parser'

const file = 'openapi.yaml'

export async function served(base) {
  const answer = await fetch(base + '/openapi.yaml')
  strictEqual(answer.status, 200)
  await writeFile(file, await answer.text())
}

export const validation = () => parser.validate(file)

// Redocly's recommended rules: neither an error nor a warning.
export async function lint() {
  // By default, Redocly checks an example as if every subschema forbade other members, even one under `if`. JSON Schema does not.
  const rules = { 'no-invalid-media-type-examples': { severity: 'error', allowAdditionalProperties: true } }
  await writeFile('redocly.yaml', JSON.stringify({ extends: ['recommended'], rules }))

  const args = ['node_modules/@redocly/cli/bin/cli.js', 'lint', file, '--config=redocly.yaml', '--format=json']
  const env = { ...process.env, REDOCLY_TELEMETRY: 'off', REDOCLY_SUPPRESS_UPDATE_NOTICE: 'true' }
  const { stdout } = await promisify(execFile)(process.execPath, args, { env, maxBuffer: 1 << 24 })
    .catch((failed) => failed) // it has found something, and says so on stdout
  const { problems } = JSON.parse(stdout)
  // The rule does not read the pattern of {log}, which is a country and never "zone".
  const real = problems.filter((p) => !(p.ruleId === 'no-ambiguous-paths' && p.message.includes('`/zone/{file}` and `/{log}/checkpoint`')))
  const told = real.map((p) => `${p.severity} ${p.ruleId}: ${p.message} (${p.location[0]?.pointer})`)
  strictEqual(told.length, 0, told.join('\n'))
}
