// Runs the story in Node.js, and prints what it made.
//
//   node story.mjs http://127.0.0.1:7400 accreditation.pem
import { readFileSync } from 'node:fs'
import { story } from './story.js'

const [address, accreditation] = process.argv.slice(2)
console.log(JSON.stringify(await story(address, readFileSync(accreditation, 'utf8'))))
