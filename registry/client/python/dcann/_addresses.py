"""Decides where a gate may be. A provider chooses its gate's URL, and must not reach the company's network with it."""

import socket
from ipaddress import ip_address, ip_network
from urllib.parse import SplitResult

from ._connect import addresses_of
from ._deadline import Deadline
from ._errors import check

# The standard library's is_global differs between versions of Python, and allows multicast and NAT64.
GLOBAL_UNICAST = ip_network("2000::/3")
SPECIAL_PURPOSE = [ip_network(network) for network in (
    "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24",
    "192.0.2.0/24", "192.88.99.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24",
    "224.0.0.0/3", "2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20",
)]


def is_public(text: str) -> bool:
    address = ip_address(text)
    if address.version == 6 and address not in GLOBAL_UNICAST:
        return False
    return not any(address in network for network in SPECIAL_PURPOSE)


def check_gate_url(url: SplitResult) -> None:
    """Make the checks that need no DNS."""
    check(url.scheme == "https", "private-address", no_public_address(url))
    try:
        literal = socket.getaddrinfo(url.hostname, None, flags=socket.AI_NUMERICHOST)[0][4][0]
    except socket.gaierror:
        return
    check(is_public(str(literal)), "private-address", no_public_address(url))


def gate_addresses(deadline: Deadline, url: SplitResult, allow_localhost: bool) -> list[str]:
    """Return the IP addresses to connect to. The name is not resolved again, so DNS cannot change them."""
    if allow_localhost and url.hostname == "localhost":
        return [address for address in addresses_of(deadline, url) if ip_address(address).is_loopback] or ["127.0.0.1"]

    check_gate_url(url)
    allowed = [address for address in addresses_of(deadline, url) if is_public(address)]
    check(allowed, "private-address", no_public_address(url))
    return allowed


def no_public_address(url: SplitResult) -> str:
    hint = ": for the demo, set allow_localhost" if url.hostname == "localhost" else ""
    return f"the gate at {url.scheme}://{url.netloc} has no public https address{hint}"
