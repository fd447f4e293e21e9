"""Measures calls through a real node, call bridge and Janus. "deploy/bench calls" runs this in a network namespace."""

import argparse
import asyncio
import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import time

import aiohttp
from participant import Measurement, Participant

ORIGIN = "https://127.0.0.1:8443"
START_TIMEOUT_SECONDS = 120
JOIN_TIMEOUT_SECONDS = 240
# How long a packet that was sent at the end of the measurement may take.
DRAIN_SECONDS = 2
# Janus ignores loopback, so the namespace gets an interface that leads nowhere.
NETWORK = """link set lo up
link add lan type veth peer name unplugged
address add 10.77.0.1/24 dev lan
link set unplugged up
link set lan up
route add default dev lan
"""

PAGE = """# Calls through Janus

Written by `deploy/bench calls`, at commit {commit}. One node, one call bridge, Janus {janus} and all clients ran on one host with {cores} cores, with the
default options except `trestle.bridge.participants`. The clients did not enable stream resumption.

The clients are not browsers. Each joins as a guest over HTTPS and WebSocket, all from one address, and has two WebRTC connections directly to Janus, with
ICE, DTLS and SRTP. Their payloads are synthetic and are not decoded. Each sends video without simulcast, at {fps:g} packets of 1,000 bytes per second, and
receives the audio and video of all others. A speaker sends 50 audio packets per second, and a listener one every 2 s (speakers: {speakers}). A camera sends
many times more, so these results show that a call of this size is negotiated and reaches everyone, not how many cameras a host can carry.

{table}

The clients join one after another, as fast as they can. Packets are counted for {seconds} s after all streams have started. The delay is measured from client to
client, and includes the time that a packet waits for the clients' single thread. On a saturated host, the clients also send fewer packets than intended; the
shares refer to the packets that they did send. CPU is in percent of one core.
"""


class Site:
    """One node and one call bridge with its Janus."""

    def __init__(self, distribution, directory, processes):
        self.trestle = str(distribution / "bin/trestle")
        self.directory = directory
        self.processes = processes
        self.pids = {"Clients": os.getpid()}

    def start(self, capacity):
        self.run("Node", "run", "--node", self.directory / "node")
        self.command("xmpp", "domain", "example.com")
        self.command("bridge", "init")
        config = self.directory / "node/bridge.conf"
        config.write_text(config.read_text() + f"trestle.bridge.participants = {capacity}\n")
        log = self.run("Bridge", "bridge", "--config", config)
        janus = re.search(r"Janus is running as process (\d+)", log)
        if not janus:
            sys.exit("Janus is not running:\n" + log)
        self.pids["Janus"] = int(janus[1])

    def run(self, name, *arguments):
        log = self.directory / f"{name}.log"
        with log.open("w") as output:
            process = subprocess.Popen([self.trestle, *arguments], stdout=output, stderr=subprocess.STDOUT)
        self.processes.callback(process.wait)
        self.processes.callback(process.kill)
        self.pids[name] = process.pid
        deadline = time.monotonic() + START_TIMEOUT_SECONDS
        while "READY" not in log.read_text():
            if process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"{name} did not start:\n{log.read_text()}")
            time.sleep(0.1)
        return log.read_text()

    def command(self, *words):
        command = [self.trestle, *words, "--json", "--node", self.directory / "node"]
        return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)

    def cpu_seconds(self):
        def used(pid):
            fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
            return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

        return {name: used(pid) for name, pid in self.pids.items()}

    def print_warnings(self):
        for log in self.directory.glob("*.log"):
            lines = [line for line in log.read_text().splitlines() if re.search("(WARN|ERROR) +[A-Z]|must rejoin", line)]
            print(*lines[-10:], sep="\n", file=sys.stderr)


def percentile(histogram, share):
    counted = 0
    for value in sorted(histogram):
        counted += histogram[value]
        if counted >= share * histogram.total():
            return value
    return "none"


async def measure(site, size, options):
    """Runs one call. Returns whether every stream reached every participant, and the results by their labels."""
    call_id = site.command("space", "add", f"Call of {size}", "--uri", "none", "--passcode", "none")["callId"]
    counts = Measurement()
    streams = [(*pair, kind) for pair in itertools.permutations(range(size), 2) for kind in (0, 1)]
    others = asyncio.all_tasks()
    # The node's certificate is self-signed.
    async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(ssl=False, limit=0)) as http:
        async with asyncio.TaskGroup() as tasks:
            participants = [Participant(number, counts, tasks) for number in range(size)]
            began = time.monotonic()
            async with asyncio.timeout(JOIN_TIMEOUT_SECONDS):
                for each in participants:
                    await each.join(http, ORIGIN, call_id, each.number < options.speakers, options.fps)
                while len(counts.flowing) < len(streams):
                    await asyncio.sleep(0.1)
            joining = time.monotonic() - began
            await asyncio.sleep(DRAIN_SECONDS)
            counts.start = time.monotonic()
            counts.end = counts.start + options.seconds
            before = site.cpu_seconds()
            await asyncio.sleep(options.seconds)
            after, load = site.cpu_seconds(), os.getloadavg()[0]
            memory = re.search(r"VmRSS:\s*(\d+)", pathlib.Path(f"/proc/{site.pids['Janus']}/status").read_text())[1]
            await asyncio.sleep(DRAIN_SECONDS)
            await asyncio.gather(*(each.report() for each in participants))
            quality = (await asyncio.to_thread(site.command, "call", "quality", call_id))["calls"][0]
            for task in asyncio.all_tasks() - others:
                task.cancel()
        await asyncio.gather(*(each.close() for each in participants), return_exceptions=True)
    shares = [counts.received[stream] / max(1, counts.sent[stream[1:]]) for stream in streams]
    incomplete = {stream[0] for stream in streams if not counts.received[stream]}
    expected = counts.sent.total() * (size - 1)
    return not incomplete and quality["ratings"]["good"] == size, {
        "Participants": size,
        "Participants who receive the audio and video of all others": size - len(incomplete),
        "Participants with media according to `call quality`": quality["ratings"]["good"],
        "Streams": f"{len(streams):,}",
        "Time until all streams flow": f"{joining:.1f} s",
        "Packets delivered per second": f"{counts.received.total() / options.seconds:,.0f}",
        "Packets delivered": f"{100 * counts.received.total() / expected:.2f} %",
        "Packets delivered in the worst stream": f"{100 * min(shares):.1f} %",
        "Delay, median": f"{percentile(counts.delay_millis, 0.5)} ms",
        "Delay, 99th percentile": f"{percentile(counts.delay_millis, 0.99)} ms",
        **{f"CPU: {name}": f"{100 * (after[name] - before[name]) / options.seconds:.0f} %" for name in sorted(after)},
        "Memory of Janus": f"{int(memory) / 1024:.0f} MiB",
        "Load average of the host": f"{load:.1f}"}


def output_of(*command):
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip()


def main():
    parser = argparse.ArgumentParser(prog="deploy/bench calls", description=__doc__)
    parser.add_argument("distribution", type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("scratch", type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("--participants", type=int, nargs="+", default=[12, 50], choices=range(2, 51), metavar="COUNT")
    parser.add_argument("--seconds", type=int, default=30, help="the duration of each measurement")
    parser.add_argument("--speakers", type=int, default=1)
    parser.add_argument("--fps", type=float, default=2, help="video packets per second and participant")
    parser.add_argument("--out", type=pathlib.Path, default="deploy/target/calls.md")
    options = parser.parse_args()
    if options.seconds < 3 or options.fps < 1:
        parser.error("--seconds must be at least 3, and --fps at least 1")
    if [link["ifname"] for link in json.loads(output_of("ip", "-json", "link")) if "UP" in link["flags"]]:
        parser.error("this program needs a new network namespace")
    subprocess.run(["ip", "-batch", "-"], input=NETWORK, text=True, check=True)
    with contextlib.ExitStack() as processes:
        site = Site(options.distribution, options.scratch, processes)
        processes.callback(site.print_warnings)
        site.start(max(options.participants))
        calls = [asyncio.run(measure(site, size, options)) for size in options.participants]
    rows = ["| " + " | ".join([label, *(str(call[label]) for _, call in calls)]) + " |" for label in calls[0][1]]
    table = "\n".join([rows[0], "|---" + "|--:" * len(calls) + "|", *rows[1:]])
    print(table)
    options.out.write_text(PAGE.format(
        commit=output_of("git", "describe", "--always", "--dirty") or "unknown", cores=os.cpu_count(), table=table,
        janus=re.search(r"\d+\.\d+\.\d+", output_of("janus", "--version"))[0], **vars(options)))
    return 0 if all(complete for complete, _ in calls) else 1


if __name__ == "__main__":
    sys.exit(main())
