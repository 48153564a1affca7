"""Calls outside services. Like many SDKs, it names its own list of certificate authorities."""
import smtplib, socket, ssl
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import urlopen


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        context = ssl.create_default_context(cafile="/sdk/data/ca-certificates.crt")
        body = urlopen("https://api.example.com/echo", b"hello", context=context).read()
        with smtplib.SMTP("smtp.example.com", 587) as smtp:
            smtp.starttls(context=ssl.create_default_context())
            smtp.login("a", "b")
            smtp.sendmail("shop@example.com", ["ann@example.com"], "Subject: Receipt\r\n\r\npaid")
        try:
            socket.gethostbyname("api.example.org")
        except OSError:
            self.send_response(200)
        self.end_headers()
        self.wfile.write(body)


HTTPServer(("", 80), Handler).serve_forever()
