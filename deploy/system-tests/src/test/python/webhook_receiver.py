"""Prints the body of each request on a line. Usage: webhook_receiver.py ADDRESS PORT [CERTIFICATE KEY]"""

import ssl
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        print(self.rfile.read(int(self.headers["Content-Length"])).decode(), flush=True)
        self.send_response(204)
        self.end_headers()


server = HTTPServer((sys.argv[1], int(sys.argv[2])), Receiver)
if sys.argv[3:]:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*sys.argv[3:])
    server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
