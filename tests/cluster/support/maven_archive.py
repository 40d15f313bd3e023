"""Archives of servers that their makers publish as Maven artifacts."""
import pathlib
import subprocess
import tempfile

from apache_kafka import CACHE

COPY_ARTIFACT = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy"


def cached_archive(artifact: str, file_name: str) -> pathlib.Path:
    """The first call has Maven download the archive, which appears whole or not at all."""
    path = CACHE / file_name
    if not path.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as work:
            subprocess.run(["mvn", "--batch-mode", "--quiet", "--strict-checksums", COPY_ARTIFACT,
                            f"-Dartifact={artifact}", f"-DoutputDirectory={work}"], cwd=work, check=True)
            pathlib.Path(work, file_name).rename(path)
    return path
