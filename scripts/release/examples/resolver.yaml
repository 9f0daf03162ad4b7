# A company's resolver (docs/resolving.md). Paths are from this file's directory.
data: /var/lib/dcann-resolver
listen: 127.0.0.1:7420
shutdown-delay: 5s
# For all countries, set zone and zone-root in place of these two.
trust: trust.txt
registry: https://registry.example
