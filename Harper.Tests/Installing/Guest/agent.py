"""Runs in the guest. Executes each script that the host puts into the shared folder, and stores its output and exit code beside it."""
import subprocess
import threading
import time
from pathlib import Path


def execute(script):
    with script.with_suffix(".output").open("w") as output:
        code = subprocess.call(["bash", "-euo", "pipefail", script], cwd="/share", stdout=output, stderr=output)
    script.with_suffix(".partial").write_text(str(code))
    script.with_suffix(".partial").rename(script.with_suffix(".code"))


while True:
    for queued in sorted(Path("/share/queue").iterdir()):
        threading.Thread(target=execute, args=[queued.rename(f"/share/commands/{queued.name}")]).start()
    time.sleep(0.2)
