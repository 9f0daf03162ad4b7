"""Opens tunnels to gates through the company's HTTP proxy (RFC 9110, section 9.3.6)."""

import base64
import socket
from contextlib import closing
from urllib.parse import SplitResult, unquote_to_bytes, urlsplit

from ._addresses import check_gate_url, gate_addresses
from ._connect import connect, connect_to, port_of, race
from ._deadline import seconds_until
from ._errors import check
from ._http import NETWORK_ERRORS, Reply
from ._rules import matches

is_proxy_url = matches(r"(?i)http://([^/?#\[\]]*@)?([\w.-]+|\[[\da-f:.]+\])(:\d{1,5})?/?")


class Proxy:
    def __init__(self, text: str, by_name: bool) -> None:
        scheme, _, rest = (text if "://" in text else f"http://{text}").partition("://")
        credentials, _, server = rest.rpartition("@")
        port = server.rstrip("/").rpartition(":")[2]
        is_valid = is_proxy_url(f"{scheme}://{rest}") and not (port.isdigit() and int(port) > 65535)
        check(is_valid, "invalid", "proxy: expected http://HOST:PORT, optionally with a percent-encoded USER:PASSWORD@")

        self._url = urlsplit(f"http://{server}")
        self._by_name = by_name
        self._authorization = ""
        if credentials:
            user, _, password = credentials.partition(":")
            encoded = base64.b64encode(unquote_to_bytes(f"{user}:{password}")).decode()
            self._authorization = f"Proxy-Authorization: Basic {encoded}\r\n"

    def connect(self, url: SplitResult, end: float) -> socket.socket:
        """Tunnel to a public address of a gate, unless the proxy resolves names."""
        if self._by_name:
            check_gate_url(url)
            return self._tunnel(str(url.hostname), port_of(url), end)

        try:
            addresses = gate_addresses(url, end, allow_localhost=False)
        except OSError as error:
            raise OSError(f"{error}: if only the proxy can resolve names, set proxy_by_name") from error
        return race(addresses, lambda address: self._tunnel(address, port_of(url), end))

    def _tunnel(self, host: str, port: int, end: float) -> socket.socket:
        proxy = f"the proxy {self._url.netloc}"
        target = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"

        sock = None
        try:
            sock = connect_to(self._url, end)
            sock.sendall(f"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{self._authorization}\r\n".encode())
            with closing(Reply(sock, timeout=seconds_until(end), end=end)) as reply:
                reply.begin()
        except NETWORK_ERRORS as error:
            if sock:
                sock.close()
            raise OSError(f"no response from {proxy}: {error}") from error
        if reply.status < 300:
            return sock

        sock.close()
        message = f"{proxy} has refused a tunnel to {target} with status {reply.status}"
        check(reply.status not in (401, 407), "proxy-refused", f"{message}: check the user and password in proxy")
        check(reply.status >= 500 or reply.status in (408, 429), "proxy-refused", f"{message}: ask its operator")
        raise OSError(message)


def connect_to_gate(url: SplitResult, end: float, allow_localhost: bool, proxy: Proxy | None) -> socket.socket:
    if proxy and url.hostname != "localhost":
        return proxy.connect(url, end)
    return connect(gate_addresses(url, end, allow_localhost), port_of(url), end)
