"""decoy.py PORT COMMAND...: runs the command beside a stand-in for a real cluster, which nothing may contact."""
import select
import socket
import subprocess
import sys

CONTACTED = "an example has contacted the decoy, which stands for a real cluster"


def main() -> None:
    address = "127.0.0.1", int(sys.argv[1])
    with socket.create_server(address) as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind(address)
        child = subprocess.Popen(sys.argv[2:])
        while True:
            status = child.poll()
            if select.select([tcp, udp], [], [], 0.1)[0]:
                child.kill()
                sys.exit(CONTACTED)
            if status is not None:
                sys.exit(status)


if __name__ == "__main__":
    main()
