"""Asks a web server again and again, and tells of each answer that did not come: run in the network of the machines."""
import socket
import sys
import time

address = sys.argv[1]
failures = 0
print("asks", flush=True)
while True:
    begin = time.monotonic()
    try:
        with socket.create_connection((address, 80), timeout=2) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            good = connection.recv(100).startswith(b"HTTP/1.1 200")
    except OSError:
        good = False
    if not good:
        failures += 1
        print(f"no answer {failures}", flush=True)
    time.sleep(max(0.0, 0.02 - (time.monotonic() - begin)))  # pace: 50 questions a second
