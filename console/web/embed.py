"""Writes the definition of assets.h: embed.py OUTPUT FILE...

A file of this folder keeps its path. Any other file is a library, and goes to /vendor.
"""

import hashlib
import sys
from pathlib import Path

FOLDER = "console/web/"
TYPES = {".css": "text/css", ".html": "text/html", ".js": "text/javascript", ".svg": "image/svg+xml"}
BYTES_PER_LINE = 1024


def literal(data: bytes) -> str:
    escaped = [chr(byte) if 32 <= byte < 127 and byte not in b'"\\?' else f"\\{byte:03o}" for byte in data]
    starts = range(0, len(escaped) + 1, BYTES_PER_LINE)
    return "\n".join('"' + "".join(escaped[start:start + BYTES_PER_LINE]) + '"' for start in starts)


def entry(name: str) -> str:
    file = Path(name)
    data = file.read_bytes()
    path = name.split(FOLDER, 1)[1] if FOLDER in name else "vendor/" + file.name
    etag = hashlib.sha256(data).hexdigest()[:16]
    return (f'{{"/{path}", "{TYPES[file.suffix]}; charset=utf-8", "\\"{etag}\\"", '
            f"{{{literal(data)}, {len(data)}}}}},\n")


def main() -> None:
    Path(sys.argv[1]).write_text(
        '#include "console/web/assets.h"\n\nnamespace barnabas::console {\n\n'
        "std::span<const Asset> assets() {\nstatic constexpr Asset kAssets[] = {\n"
        + "".join(entry(name) for name in sys.argv[2:])
        + "};\nreturn kAssets;\n}\n\n}  // namespace barnabas::console\n", encoding="ascii")


if __name__ == "__main__":
    main()
