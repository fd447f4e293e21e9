"""Users who reach the cluster through one address, such as that of a Kubernetes Service. Each password is "secret".

chat HOST STOP-FILE     Alice and Bob exchange messages until the file exists. It fails if either loses the session, or if a
                        message is lost, duplicated or overtaken.
upload HOST COUNT       Uploads files, and prints their paths.
download HOST PATH...   Fails unless each of these files is intact.
bosh HOST COUNT         Logs in over BOSH, with a new connection for each request.
component HOST NAME SECRET   Connects as a component to a connector.
"""

import base64
import hashlib
import http.client
import os
import re
import socket
import ssl
import sys
import time
from concurrent.futures import ThreadPoolExecutor

DOMAIN = os.environ["DOMAIN"]
TIMEOUT_SECONDS = 180
SM = "xmlns='urn:xmpp:sm:3'"
BIND = "<iq xmlns='jabber:client' type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>"
# A stanza with its content, or any other tag.
ELEMENT = re.compile(r"<(?:message|iq|presence)\b[^>]*/>|<(message|iq|presence)\b.*?</\1>|<(?!message|iq|presence)[^>]*>", re.S)
TLS = ssl._create_unverified_context()


def auth(user):
    plain = base64.b64encode(f"\0{user}\0secret".encode()).decode()
    return f"<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>{plain}</auth>"


def attribute(element, name):
    return re.search(f" {name}='([^']*)'", element)[1]


class Session:
    """A session with stream management (XEP-0198), which is resumed whenever its connection ends."""

    def __init__(self, host, user):
        self.host, self.user = host, user
        self.sent, self.bodies, self.handled, self.resumptions = [], [], 0, 0
        self.log_in()
        self.socket.sendall(BIND.encode())
        self.jid = re.search("<jid>(.*)</jid>", self.expect("<iq"))[1]
        self.socket.sendall(f"<enable {SM} resume='true'/>".encode())
        self.id = attribute(self.expect("<enabled"), "id")

    def log_in(self):
        self.socket, self.input = TLS.wrap_socket(socket.create_connection((self.host, 5222), 30)), ""
        header = f"<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' to='{DOMAIN}' version='1.0'>"
        for text, answer in (header, "</stream:features"), (auth(self.user), "<success"), (header, "</stream:features"):
            self.socket.sendall(text.encode())
            self.expect(answer)

    def expect(self, *starts):
        while True:
            match = ELEMENT.search(self.input)
            if match:
                self.input = self.input[match.end() :]
                if match[0].startswith(starts):
                    return match[0]
            elif data := self.socket.recv(65536):
                self.input += data.decode()
            else:
                raise ConnectionError("the connection has ended")

    def resume(self):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            self.socket.close()
            try:
                self.log_in()
                self.socket.sendall(f"<resume {SM} h='{self.handled}' previd='{self.id}'/>".encode())
                answer = self.expect("<resumed", "<failed")
                assert answer.startswith("<resumed"), f"{self.user} has lost the session: {answer}{self.input}"
                self.resumptions += 1
                self.socket.sendall("".join(self.sent[int(attribute(answer, "h")) :]).encode())
                return
            except OSError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.5)

    def exchange(self, stanzas):
        """Sends the stanzas, and reads until the server has answered a request for an acknowledgement."""
        self.sent += stanzas
        try:
            self.socket.sendall(("".join(stanzas) + f"<r {SM}/>").encode())
            while not (element := self.expect("<a ", "<r ", "<message", "<iq", "<presence")).startswith("<a "):
                if element.startswith("<r "):
                    self.socket.sendall(f"<a {SM} h='{self.handled}'/>".encode())
                else:
                    self.handled += 1
                    self.bodies += re.findall("<body>(.*?)</body>", element)
        except OSError:
            self.resume()


def chat(host, stop_file):
    alice, bob = Session(host, "alice"), Session(host, "bob")
    print("chatting", flush=True)
    final = {}

    def talk(session, other):
        while not os.path.exists(stop_file):
            session.exchange([f"<message type='chat' to='{other.jid}'><body>{len(session.sent)}</body></message>"])
            time.sleep(0.5)
        final[session] = [str(number) for number in range(len(session.sent))]
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline and (other not in final or len(session.bodies) < len(final[other])):
            session.exchange([])
            time.sleep(0.5)

    with ThreadPoolExecutor() as threads:
        list(threads.map(talk, (alice, bob), (bob, alice)))
    for session, other in (alice, bob), (bob, alice):
        assert session.bodies == final[other], f"{session.user} has {session.bodies} of {len(final[other])} messages"
        print(f"{session.user}: {len(session.bodies)} messages, {session.resumptions} resumptions")


def request(host, method, path, body=None, headers=None):
    connection = http.client.HTTPSConnection(host, 8443, timeout=TIMEOUT_SECONDS, context=TLS)
    connection.request(method, path, body, headers or {})
    response = connection.getresponse()
    assert response.status in (200, 201), f"{method} {path}: {response.status}"
    return response.read()


def content(path):
    return hashlib.sha256(path.encode()).digest() * 100


def upload(host, count):
    session = Session(host, "alice")
    for _ in range(int(count)):
        slot = "<request xmlns='urn:xmpp:http:upload:0' filename='file' size='3200'/>"
        session.socket.sendall(f"<iq type='get' id='slot' to='upload.{DOMAIN}'>{slot}</iq>".encode())
        answer = session.expect("<iq")
        path = "/" + attribute(answer, "url").split("/", 3)[3]
        request(host, "PUT", path, content(path), {"Authorization": re.search(r"Bearer \w+", answer)[0]})
        print(path)
    session.socket.sendall(b"</stream:stream>")


def download(host, *paths):
    for path in paths:
        assert request(host, "GET", path) == content(path), path


def bosh(host, count):
    def post(attributes, payload=""):
        body = f"<body xmlns='http://jabber.org/protocol/httpbind' xmlns:xmpp='urn:xmpp:xbosh' {attributes}>{payload}</body>"
        return request(host, "POST", "/http-bind", body).decode()

    for _ in range(int(count)):
        sid = attribute(post(f"rid='1' to='{DOMAIN}' wait='30' hold='1' xmpp:version='1.0'"), "sid")
        post(f"rid='2' sid='{sid}'", auth("alice"))
        post(f"rid='3' sid='{sid}' xmpp:restart='true'")
        answer = post(f"rid='4' sid='{sid}'", BIND)
        assert "<jid>" in answer, answer
        post(f"rid='5' sid='{sid}' type='terminate'")


def component(host, name, secret):
    with socket.create_connection((host, 5347), TIMEOUT_SECONDS) as connection:
        streams = "xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams'"
        connection.sendall(f"<stream:stream {streams} to='{name}.{DOMAIN}'>".encode())
        digest = hashlib.sha1((attribute(connection.recv(4096).decode(), "id") + secret).encode()).hexdigest()
        connection.sendall(f"<handshake>{digest}</handshake>".encode())
        answer = connection.recv(4096).decode()
        assert "<handshake" in answer, answer


{command.__name__: command for command in (chat, upload, download, bosh, component)}[sys.argv[1]](*sys.argv[2:])
