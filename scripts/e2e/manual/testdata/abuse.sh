# shellcheck shell=bash disable=SC2034 # the page uses the variables
# One client has used up its limit, for an organisation with an unlawful name.
start_registry --set limit-loopback=true --set creations-per-hour=1
dcann key new --out firm.pem
firm=$(dcann org create --rotation firm.pem --name "Unlawful Name" --role recipient)
