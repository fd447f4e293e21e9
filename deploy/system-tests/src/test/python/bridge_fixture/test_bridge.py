import asyncio
import subprocess
from typing import Any

from slixmpp import ComponentXMPP


def test_bridge_returns_after_a_drain(node: dict[str, Any]) -> None:
    async def scenario() -> None:
        bridge = ComponentXMPP(
            node["bridge"], node["secret"], node["host"], node["componentPort"]
        )
        logins: asyncio.Queue[object] = asyncio.Queue()
        bridge.add_event_handler("session_start", logins.put_nowait)
        bridge.connect()
        await logins.get()
        drain = ["trestle", "--node", node["data"], "node", "drain"]
        await asyncio.to_thread(subprocess.check_call, drain)
        await logins.get()

    asyncio.run(asyncio.wait_for(scenario(), 60))
