"""Runs a command beside a slow server on port 5432, which is not one of the command's processes."""

import socket
import subprocess
import sys
import threading


def serve(listener):
    while True:
        connection, _ = listener.accept()
        while connection.recv(1):
            sum(range(300_000))
            connection.send(b"!")


threading.Thread(target=serve, args=[socket.create_server(("127.0.0.1", 5432))], daemon=True).start()
sys.exit(subprocess.call(sys.argv[1:]))
