#!/usr/bin/env -S python3 -B -u
"""Checks the Debian package, its systemd unit and the Compose file in an emulated Debian guest. Needs root on Debian 12 for x64."""
import argparse
import fcntl
import hashlib
import os
import shutil
import time
from pathlib import Path

from machine import Machine, run, wait_until
from steps import STEPS

RELEASE = "55334727"
HERE = Path(__file__).resolve().parent
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "harper-for-dotnet"


def create(guest, downloads):
    guest.share.mkdir(parents=True, exist_ok=True)
    for pattern, name in [("harper-dotnet_*_amd64.deb", "current.deb"), ("harper-*-linux-x64.image.tar", "image.tar")]:
        files = list(downloads.glob(pattern))
        assert len(files) == 1, f"{downloads} must have exactly one {pattern}: run deploy/package.sh linux-x64 deb image"
        shutil.copy(files[0], guest.share / name)
    compose = shutil.which("docker-compose")
    assert compose, "Install docker-compose, version 2 or later"
    shutil.copy(compose, guest.share)

    system = CACHE / f"guest-{hashlib.sha256((HERE / 'system.sh').read_bytes()).hexdigest()[:16]}"
    released = CACHE / f"package-{RELEASE}.deb"
    CACHE.mkdir(parents=True, exist_ok=True)
    with (CACHE / "guest.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (system / "system.raw").exists():
            run(HERE / "system.sh", system)
        if not released.exists():
            run(HERE / "released-package.sh", RELEASE, released)
    shutil.copy(released, guest.share / "released.deb")
    guest.create(system)


def print_logs(guest):
    run("tail", "-n", "20", guest.folder / "console.log")
    if guest.pid:
        logs = guest.start("journalctl -n 60; if [ -e /run/docker.pid ]; then docker compose -p harper logs --tail 30; fi")
        wait_until(logs.has_ended, "the guest prints its logs", seconds=300)
        print(logs.result())


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="holds the guest's disks and logs; a later call continues with them")
    parser.add_argument("--downloads", type=Path, default=HERE.parents[2] / "packages", help="the output of deploy/package.sh, for a new guest")
    parser.add_argument("--steps", nargs="*", choices=STEPS, default=list(STEPS), help="run only these steps")
    parser.add_argument("--run", metavar="SCRIPT", help="run this in the guest instead of any steps")
    parser.add_argument("--keep", action="store_true", help="leave the guest running")
    arguments = parser.parse_args()

    guest = Machine(arguments.folder.resolve())
    if not guest.data_disk.exists():
        create(guest, arguments.downloads)
    for file in [HERE / "agent.py", HERE / "workload.py", HERE.parents[2] / "docker-compose.yml"]:
        shutil.copy(file, guest.share)
    try:
        if not guest.pid:
            guest.boot()
        if arguments.run:
            print(guest.run(arguments.run), end="")
        else:
            for name in arguments.steps:
                start = time.monotonic()
                STEPS[name](guest)
                print(f"Passed {name} in {time.monotonic() - start:.0f} s")
        if not arguments.keep:
            guest.run("sync")
    except Exception:
        if not arguments.run:
            print_logs(guest)
        raise
    finally:
        if not arguments.keep:
            guest.kill()


main()
