"""node.py AGENT: serves the agent, records each hello, and responds to it with the next file request-N."""
import itertools
import os
import socket
import ssl
import sys
from pathlib import Path

tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("node.pem", "key.pem")
listener = socket.create_server(("", 7400), family=socket.AF_INET6, dualstack_ipv6=True)
if os.fork():
    os._exit(0)
numbers = itertools.count()
while True:
    with tls.wrap_socket(listener.accept()[0], server_side=True) as agent, agent.makefile("rb") as stream:
        if b"upgrade" in b"".join(iter(stream.readline, b"\r\n")):
            agent.sendall(b"HTTP/1.1 101 \r\n\r\n")
            number = next(numbers)
            Path(f"hello-{number}").write_bytes(stream.read(int.from_bytes(stream.read(4), "big")))
            agent.sendall(Path(f"request-{number}").read_bytes())
            stream.read(4)
        else:
            program = Path(sys.argv[1]).read_bytes()
            agent.sendall(b"HTTP/1.1 200 \r\ncontent-length: %d\r\n\r\n" % len(program) + program)
