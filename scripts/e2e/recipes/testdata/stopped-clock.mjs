// For node --import: stops the clock at SIGN_AT until a registry has accepted a POST. It then shows the next second.
const { fetch } = globalThis
let time = Number(process.env.SIGN_AT) * 1000
Date.now = () => time

globalThis.fetch = async (url, init) => {
  const response = await fetch(url, init)
  if (response.ok && init?.method === 'POST') time += 1000
  return response
}
