// An operator's steps: back up a country's registry, and restore it.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { dcann, testbed, until } from '../lib/index.mjs'

/**
 * Restarts the node with its operator's socket, and makes a backup.
 * @param {'xz' | 'xy'} country
 */
export async function backUp(country) {
  const node = testbed[country]
  await node.stop()
  node.command.splice(node.command.indexOf('--admin'), 2)
  await node.start()
  const command = `backup --config ${country}/n1/node.yaml --to ${country}.backup`
  await until('the backup', () => dcann(command).then(() => true))
}

/**
 * Restores the backup, and has the board list the new log.
 * @param {'xz' | 'xy'} country
 */
export async function restore(country) {
  await testbed[country].stop()
  rmSync(join(testbed.dir, country, 'n1', 'data'), { recursive: true })
  await dcann(`restore --config ${country}/n1/node.yaml ${country}.backup`)
  await testbed[country].start()

  const file = join(testbed.dir, `${country}.json`)
  const [, key] = await until('the new log', async () => /^log (\S+)/m.exec(await dcann('trust', { country })))
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), logs: [{ key }] }))
  const proposal = `restore-${country}.json`
  await dcann(
    `zone propose --dir zone --country ${country}.json --decision ${country} --reason restore --out ${proposal}`,
  )
  for (const member of ['a', 'b']) {
    await dcann(`zone sign --dir zone --zone-root zone/1.root.json --key ${member}.pem ${proposal}`)
  }
  await dcann(`zone publish --dir zone --key online.pem ${proposal}`)

  // A node reads the zone at its start.
  for (const node of [testbed.xz, testbed.xy]) {
    await node.stop()
    await node.start()
  }
}
