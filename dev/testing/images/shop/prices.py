"""Answers every request with the same price."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Prices(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"1")


ThreadingHTTPServer(("", 8000), Prices).serve_forever()
