"""`python -m ftest_harvest.serve FILE PORT` serves the application that application_origin.py has described in FILE."""

import importlib
import importlib.util
import json
import os
import socketserver
import sys
import wsgiref.simple_server

ADDRESS = "0.0.0.0"


class ThreadingServer(socketserver.ThreadingMixIn, wsgiref.simple_server.WSGIServer):
    daemon_threads = True
    request_queue_size = 128


def _argument_of(description):
    return description["value"] if "value" in description else type("Settings", (), description["attributes"])


def _exists(module):
    try:
        return bool(module and importlib.util.find_spec(module))
    except ImportError:
        return False


def _load(origin):
    sys.path[:0] = origin["paths"]
    # The target's settings are likelier to be production's.
    if "settings" in origin and not _exists(os.environ.get("DJANGO_SETTINGS_MODULE")):
        os.environ["DJANGO_SETTINGS_MODULE"] = origin["settings"]
    found = getattr(importlib.import_module(origin["module"]), origin["attribute"])
    if "arguments" not in origin:
        return found
    return found(**{name: _argument_of(each) for name, each in origin["arguments"].items()})


def main(path, port):
    with open(path, encoding="utf-8") as file:
        origin = json.load(file)
    application = _load(origin)
    if origin["interface"] == "asgi":
        import uvicorn

        uvicorn.run(application, host=ADDRESS, port=port)
    else:
        wsgiref.simple_server.make_server(ADDRESS, port, application, ThreadingServer).serve_forever()


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
