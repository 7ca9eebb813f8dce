"""One network namespace per node, routed through the suite's own namespace, where the clients run."""

import contextlib
import itertools
import json
from collections.abc import Iterable
from pathlib import Path

from host import Namespaces, run, unmount

CLIENTS = "10.77.0.1"


def set_option(name: str, value: int) -> None:
    """Options under net/ipv4 belong to the calling process's network namespace."""
    Path("/proc/sys/net/ipv4", name).write_text(str(value), encoding="ascii")


def address_set(addresses: Iterable[str]) -> str:
    return "{ " + ", ".join(addresses) + " }"


class Network:
    def __init__(self, _: Namespaces, directory: Path, cleanup: contextlib.ExitStack) -> None:
        self.directory, self.cleanup = directory, cleanup
        self.tables = itertools.count()
        set_option("ip_forward", 1)
        set_option("conf/all/rp_filter", 0)  # delayed packets return through another interface
        set_option("conf/default/rp_filter", 0)
        run("ip", "address", "add", f"{CLIENTS}/32", "dev", "lo")

    def add(self, name: str, number: int) -> tuple[str, list[str]]:
        """Returns the node's address, and the prefix that runs a command in its namespace."""
        handle, address = self.directory / f"{name}.netns", f"10.77.0.{10 + number}"
        handle.touch()
        self.cleanup.callback(handle.unlink)
        self.cleanup.callback(unmount, handle)
        run("unshare", f"--net={handle}", "true")
        run("ip", "link", "add", "name", name, "type", "veth", "peer", "name", "eth0", "netns", handle)
        run("ip", "-batch", "-", stdin=f"link set {name} up\nroute add {address}/32 dev {name} src {CLIENTS}\n")
        prefix = ["nsenter", f"--net={handle}"]
        run(*prefix, "ip", "-batch", "-", stdin=f"link set lo up\naddress add {address}/32 dev eth0\n"
            f"link set eth0 up\nroute add default via {CLIENTS} dev eth0 onlink\n")
        return address, prefix

    def drop(self, links: Iterable[tuple[list[str], list[str]]], percent: int = 100, over_bytes: int = 0) -> str:
        """Drops packets from each link's sources to its destinations. Returns a handle for restore()."""
        table = f"fault{next(self.tables)}"
        chance = f"numgen random mod 100 < {percent}" if percent < 100 else ""
        size = f"meta length gt {over_bytes}" if over_bytes else ""
        rules = "".join(f"ip saddr {address_set(sources)} ip daddr {address_set(destinations)} {size} {chance} "
                        "counter drop\n"
                        for sources, destinations in links)
        # Each packet passes exactly one of these hooks.
        run("nft", "-f", "-", stdin=f"table ip {table} {{\n" + "".join(
            f"chain {hook} {{\ntype filter hook {hook} priority 0;\n{rules}}}\n"
            for hook in ("input", "forward", "output")) + "}\n")
        return table

    def restore(self, table: str) -> int:
        """Returns the number of dropped packets."""
        listed = json.loads(run("nft", "--json", "list", "table", "ip", table))["nftables"]
        run("nft", "delete", "table", "ip", table)
        return sum(part["counter"]["packets"] for item in listed if "rule" in item
                   for part in item["rule"]["expr"] if "counter" in part)
