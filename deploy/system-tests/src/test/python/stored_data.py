"""Uses archives, PEP, vCards, bookmarks and HTTP upload with two slixmpp clients on different nodes. Prints one line per completed step."""

import asyncio
import hashlib
import io
import os
import pathlib
import ssl
import sys

import aiohttp
import slixmpp

PLUGINS = ("xep_0030", "xep_0048", "xep_0054", "xep_0060", "xep_0084", "xep_0115", "xep_0163", "xep_0172", "xep_0313", "xep_0363")
PICTURE = bytes(range(256)) * 40


def check(step, actual, expected):
    if actual != expected:
        sys.exit(f"FAILED {step}: expected {expected!r}, but got {actual!r}")
    print("OK", step, flush=True)


def next_event(client, name, matches=lambda data: True):
    """Returns a future for the next matching event, so that the caller can subscribe before it causes the event."""
    future = asyncio.get_running_loop().create_future()
    client.add_event_handler(name, lambda data: future.done() or not matches(data) or future.set_result(data))
    return future


async def log_in(jid, address, certificate):
    client = slixmpp.ClientXMPP(jid, os.environ["PASSWORD"])
    for plugin in PLUGINS:
        client.register_plugin(plugin)
    # The certificates of the nodes have the same subject, so a client can trust only one of them.
    client.ca_certs = pathlib.Path(certificate)
    client.ssl_context = ssl.create_default_context(cafile=certificate)
    client.add_event_handler("ssl_invalid_chain", lambda error: sys.exit(f"FAILED certificate {error}"))
    started = next_event(client, "session_start")
    host, port = address.split(":")
    client.connect((host, int(port)))
    await started
    await client.get_roster()
    await client["xep_0115"].update_caps(broadcast=False)
    available = next_event(client, "presence_available", lambda presence: presence["from"] == client.boundjid)
    client.send_presence()
    await available
    return client


async def nickname(author, reader):
    subscribed = next_event(reader, "presence_available", lambda presence: presence["from"] == author.boundjid)
    reader.send_presence_subscription(author.boundjid.bare)
    await subscribed
    notified = next_event(reader, "user_nick_publish", lambda message: message["from"] == author.boundjid.bare)
    await author["xep_0172"].publish_nick("Zoë")
    check("pep", (await notified)["pubsub_event"]["items"]["item"]["nick"]["nick"], "Zoë")


async def vcard(author, reader):
    card = author["xep_0054"].make_vcard()
    card["FN"] = "Zoë <Example>"
    card["PHOTO"]["TYPE"] = "image/png"
    card["PHOTO"]["BINVAL"] = PICTURE
    announced = next_event(reader, "avatar_metadata_publish")
    await author["xep_0054"].publish_vcard(card)
    stored = (await reader["xep_0054"].get_vcard(author.boundjid.bare))["vcard_temp"]
    check("vcard", (stored["FN"], stored["PHOTO"]["BINVAL"]), ("Zoë <Example>", PICTURE))

    digest = hashlib.sha1(PICTURE).hexdigest()
    item = (await announced)["pubsub_event"]["items"]["item"]
    avatar = await reader["xep_0084"].retrieve_avatar(author.boundjid.bare, digest)
    check("avatar", (item["id"], avatar["pubsub"]["items"]["item"]["avatar_data"]["value"]), (digest, PICTURE))


async def bookmarks(client):
    legacy = slixmpp.plugins.xep_0048.Bookmarks()
    legacy.add_conference("room@conference.example", "zoe", name="A room", autojoin=True)
    await client["xep_0048"].set_bookmarks(legacy, method="xep_0049")
    native = await client["xep_0060"].get_items(client.boundjid.bare, "urn:xmpp:bookmarks:1")
    check("bookmarks", [item["id"] for item in native["pubsub"]["items"]], ["room@conference.example"])


async def upload(client):
    # The plugin's own discovery of the service fails in slixmpp 1.8.3 with Python 3.11.
    disco = client["xep_0030"]
    for service, _, _ in (await disco.get_items(client.boundjid.domain))["disco_items"]["items"]:
        if "urn:xmpp:http:upload:0" in (await disco.get_info(service))["disco_info"]["features"]:
            client["xep_0363"].upload_service = service
    link = await client["xep_0363"].upload_file("a picture.png", input_file=io.BytesIO(PICTURE))
    async with aiohttp.ClientSession() as http, http.get(link) as response:
        check("upload", (response.status, await response.read()), (200, PICTURE))


async def archive(author, reader):
    bodies = [f"message {number}" for number in range(7)]
    received = next_event(reader, "message", lambda message: message["body"] == bodies[-1])
    for body in bodies:
        author.send_message(mto=reader.boundjid.bare, mbody=body, mtype="chat")
    await received
    results = reader["xep_0313"].iterate(with_jid=slixmpp.JID(author.boundjid.bare), rsm={"max": 3})
    check("archive", [result["mam_result"]["forwarded"]["stanza"]["body"] async for result in results], bodies)


async def main(arguments):
    author, reader = await asyncio.gather(log_in(*arguments[:3]), log_in(*arguments[3:]))
    await nickname(author, reader)
    await vcard(author, reader)
    await bookmarks(author)
    await archive(author, reader)
    await upload(author)
    await asyncio.gather(author.disconnect(), reader.disconnect())


asyncio.run(asyncio.wait_for(main(sys.argv[1:]), 60))
