"""Records the XML between a call bridge and a node, for the manual.

Usage: xml_recorder.py relay PORT NODE      forwards a local port to the node, and prints one line per stanza or stream header
       xml_recorder.py show LOG PATTERN...  prints the next line that matches each pattern, and the response to a request
"""

import asyncio
import re
import sys
from collections.abc import Iterator
from pathlib import Path

COMPONENT_PORT = 5223
LINE_COLUMNS = 100


def depth_change(tag: str) -> int:
    if tag.endswith(("/>", "?>")) or "stream:stream" in tag:
        return 0
    return -1 if "</" in tag else 1


async def forward(sender: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    stanza, depth = "", 0
    try:
        while tag := await reader.readuntil(b">"):
            writer.write(tag)
            stanza += tag.decode()
            depth += depth_change(tag.decode())
            if depth == 0:
                print(sender, stanza.strip(), flush=True)
                stanza = ""
    except (asyncio.IncompleteReadError, ConnectionError):
        writer.close()


async def relay(port: int, node: str) -> None:
    async def accept(from_bridge: asyncio.StreamReader, to_bridge: asyncio.StreamWriter) -> None:
        from_node, to_node = await asyncio.open_connection(node, COMPONENT_PORT)
        await asyncio.gather(forward("bridge", from_bridge, to_node), forward("node", from_node, to_bridge))

    await (await asyncio.start_server(accept, "127.0.0.1", port)).serve_forever()


def indented(xml: str) -> Iterator[str]:
    """Breaks the lines between elements and between attributes, and changes nothing else."""
    depth = 0
    for part in re.split(r"(?<=>)(?=<)", xml):
        change = sum(depth_change(tag) for tag in re.findall(r"<[^>]*>", part))
        margin = "  " * min(depth, depth + change)
        depth += change
        line, *attributes = re.split(r" (?=[\w:-]+=['\"])", margin + part)
        for attribute in attributes:
            if len(line) + len(attribute) >= LINE_COLUMNS:
                yield line
                line = margin + "   "
            line += " " + attribute
        yield line


def show(log: Path, patterns: list[str]) -> None:
    lines = iter(log.read_text().splitlines())
    while patterns:
        pattern = patterns.pop(0)
        line = next((each for each in lines if re.search(pattern, each)), None) or sys.exit(f"{log} lacks {pattern}")
        sender, xml = line.split(" ", 1)
        print(f"<!-- From the {sender} -->", *indented(xml), sep="\n")
        if request := re.match(r"<iq(?=[^>]* type=.[gs]et)[^>]* id=.([^'\"]+)", xml):
            patterns.insert(0, f"<iq[^>]* id=.{re.escape(request[1])}['\"]")


if sys.argv[1] == "relay":
    asyncio.run(relay(int(sys.argv[2]), sys.argv[3]))
else:
    show(Path(sys.argv[2]), sys.argv[3:])
