# As stock.mjs.
require 'json'
require 'jwt'
require 'net/http'

library, url, token = ARGV
abort "unknown library #{library}" unless library == 'ruby-jwt 2'

jwks = JSON.parse(Net::HTTP.get(URI(url)), symbolize_names: true)
JWT.decode(token, nil, true, algorithms: %w[ES256 Ed25519], jwks: jwks)
