"""Opens tunnels to gates through the company's HTTP proxy (RFC 9110, section 9.3.6)."""

import socket
from contextlib import closing
from urllib.parse import SplitResult, urlsplit

from ._addresses import check_gate_url, gate_addresses
from ._connect import connect, connect_to, port_of, try_each
from ._deadline import Deadline, seconds_until
from ._errors import check
from ._http import NETWORK_ERRORS, Reply, basic_authorization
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
        self._authorization = f"Proxy-Authorization: {basic_authorization(credentials)}\r\n" if credentials else ""

    def connect(self, deadline: Deadline, url: SplitResult, timeout: float) -> socket.socket:
        """Tunnel to a public address of a gate, unless the proxy resolves names."""
        if self._by_name:
            check_gate_url(url)
            return self._tunnel(deadline, str(url.hostname), port_of(url), timeout)

        try:
            addresses = gate_addresses(deadline, url, allow_localhost=False)
        except OSError as error:
            raise OSError(f"{error}: if only the proxy can resolve names, set proxy_by_name") from error
        return try_each(
            addresses, deadline.limit(timeout),
            lambda address, end: self._tunnel(deadline, address, port_of(url), seconds_until(end)),
        )

    def _tunnel(self, deadline: Deadline, host: str, port: int, timeout: float) -> socket.socket:
        proxy = f"the proxy {self._url.netloc}"
        target = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"

        sock = None
        try:
            sock = connect_to(deadline, self._url, timeout)
            sock.sendall(f"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{self._authorization}\r\n".encode())
            with closing(Reply(sock, timeout=timeout, end=deadline.end)) as reply:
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


def connect_to_gate(
    deadline: Deadline, url: SplitResult, timeout: float, allow_localhost: bool, proxy: Proxy | None,
) -> socket.socket:
    if proxy and url.hostname != "localhost":
        return proxy.connect(deadline, url, timeout)

    addresses = gate_addresses(deadline, url, allow_localhost)
    return connect(addresses, port_of(url), deadline.limit(timeout))
