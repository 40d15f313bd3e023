"""The environment in which libraries of ours are loaded into a node."""
import re
import subprocess

SANITIZER = re.compile(r"=> (\S*/lib[at]san\S*)")


def preloaded(node, *libraries):
    """The first one's calls come before those of the next."""
    program = node.cluster.program("bellwether-node")
    needed = subprocess.run(["ldd", program], capture_output=True, text=True, check=True).stdout
    sanitizers = SANITIZER.findall(needed)  # has to be loaded before anything that stands in for the system's calls
    return {"LD_PRELOAD": " ".join([*sanitizers, *(str(node.cluster.program(library)) for library in libraries)])}
