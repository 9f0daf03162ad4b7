// Fills this server's address into the curl commands of its home page. Only the browser knows the public scheme, host
// and path prefix.

// The commands have the address in single quotes, which a URL may also contain.
const address = (location.origin + new URL('.', location.href).pathname).replaceAll("'", '%27')

for (const placeholder of document.querySelectorAll('.address')) {
  placeholder.textContent = address
}
