"""The steps of check.py. The step compose stands alone. The others need install and upgrade to have run."""
import random
import shutil
import subprocess
import time

from machine import run, wait_until
from workload import DATABASES, PASSWORD, WRITERS_PER_DATABASE

POWER_CUTS = 20
VERIFY = "python3 workload.py verify unit"


class Writers:
    """The workload, running in the guest."""

    def __init__(self, guest, name="unit"):
        self.folder = guest.share / name
        (self.folder / "stop").unlink(missing_ok=True)
        self.earlier = set(self.folder.iterdir())
        self.command = guest.start(f"python3 workload.py write {name}")

    def counts(self):
        return {file: file.stat().st_size for file in set(self.folder.iterdir()) - self.earlier}

    def wait_for_progress(self):
        before = self.counts()

        def all_have_written():
            assert not self.command.has_ended(), self.command.result()
            advanced = [file for file, count in self.counts().items() if count >= before.get(file, 0) + 4]
            return len(advanced) == len(DATABASES) * WRITERS_PER_DATABASE

        wait_until(all_have_written, "every writer has committed further transactions")

    def stop(self):
        (self.folder / "stop").touch()
        self.command.result()


def install(guest):
    guest.run(f"""
        test "$(ls /sys/class/net | grep -v docker0)" = lo
        apt-get install -y ./released.deb
        echo '/dev/vdb /var/lib/harper ext4 defaults 0 2' >> /etc/fstab
        systemctl daemon-reload
        mount /var/lib/harper
        printf '%s\\n' HDB_ADMIN_USERNAME=admin HDB_ADMIN_PASSWORD={PASSWORD} >> /etc/default/harper
        systemctl enable --now harper
        sed -i /^HDB_ADMIN/d /etc/default/harper
        python3 workload.py create unit
    """)


def upgrade(guest):
    writers = Writers(guest)
    writers.wait_for_progress()
    writers.stop()
    status = guest.run("""
        before=$(systemctl show --value -p MainPID harper)
        apt-get install -y ./current.deb >/var/log/upgrade.log
        systemctl --quiet is-active harper
        after=$(systemctl show --value -p MainPID harper)
        test $after != $before
        test /proc/$after/exe -ef /usr/bin/harper
        test "$(dpkg-query -W -f '${Version}' harper-dotnet)" = "$(dpkg-deb --field current.deb Version)"
        cd /
        sudo -u harper harper status
    """)
    assert "harper token" in status, status
    print(status + guest.run(VERIFY))


def power(guest):
    """A copy of a frozen guest's disk is what a power cut would leave. Recovering it on the host is much cheaper than a reboot."""
    guest.run("systemctl start harper; sync -f /")
    writers = Writers(guest)
    copies = [copy_under_writes(guest, writers, f"cut-{number}") for number in range(1, POWER_CUTS)]
    writers.wait_for_progress()
    guest.kill()
    for copy in copies:
        result = recover(guest, copy)
        assert result.returncode == 0, f"{copy}: {result.stdout}"
        print(f"{copy.name}, copied: {result.stdout}")
        shutil.rmtree(copy)

    guest.boot()
    journal = guest.run("""
        systemctl is-system-running --wait || systemctl --failed
        systemctl is-active harper
        test $(systemctl show --value -p NRestarts harper) = 0
        # This guest has no time service, so the unit must not spend two minutes waiting for one.
        test $(systemctl show --value -p ExecMainStartTimestampMonotonic harper) -lt 120000000
        journalctl -b -u harper
    """)
    assert "The clock follows no time server" in journal, journal
    print(f"cut-{POWER_CUTS}, rebooted: {guest.run(VERIFY)}")


def copy_under_writes(guest, writers, name):
    copy = guest.folder / name
    shutil.rmtree(copy, ignore_errors=True)
    writers.wait_for_progress()
    time.sleep(random.uniform(0, 0.5))
    with guest.frozen():
        shutil.copytree(writers.folder, copy / "acknowledged")
        run("cp", "--sparse=always", guest.data_disk, copy)
    return copy


def recover(guest, copy):
    """Replays the file system's journal, starts the package's program on the result without a network, and verifies its tables."""
    program = guest.folder / "package"
    if not program.exists():
        run("dpkg-deb", "--extract", guest.share / "current.deb", program)
    script = """
        e2fsck -p -E journal_only data.raw >recovery.log 2>&1 || [ $? = 1 ] || { cat recovery.log; exit 1; }
        debugfs -R 'rdump /hdb .' data.raw >>recovery.log 2>&1
        chown -R 0:0 hdb
        bwrap --unshare-net --unshare-pid --die-with-parent --ro-bind / / --dev /dev --proc /proc --tmpfs /tmp --tmpfs /var/lib \
          --bind .. /tmp/guest --bind hdb /var/lib/harper/hdb --chdir "/tmp/guest/${PWD##*/}" --unsetenv TMPDIR sh -c '
            ROOTPATH=/var/lib/harper/hdb LOGGING_STDSTREAMS=true ../package/usr/bin/harper run >>recovery.log 2>&1 &
            python3 ../share/workload.py verify acknowledged || { tail -n 30 recovery.log; exit 1; }'
    """
    return subprocess.run(["bash", "-ec", script], cwd=copy, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def reload(guest):
    """Reloads the unit with fsync turned off. A power cut must now lose transactions, or the step power would prove nothing."""
    guest.run("""
        systemctl start harper
        cp /var/lib/harper/hdb/harperdb-config.yaml .
        python3 -c 'import workload; workload.Client(9925).call("set_configuration", storage_durability="async")'
        before=$(systemctl show --value -p MainPID harper)
        systemctl reload harper
        test $(systemctl show --value -p MainPID harper) = $before
    """)
    writers = Writers(guest)
    # A periodic flush may happen to come just before one of the copies.
    copies = [copy_under_writes(guest, writers, f"async-{number}") for number in range(5)]
    writers.stop()
    assert any("AssertionError: Lost transactions" in recover(guest, copy).stdout for copy in copies), "No cut lost a write without fsync"
    guest.run("""
        # The node must outlive its watchdog's minute.
        sleep 65
        test $(systemctl show --value -p NRestarts harper) = 0
        systemctl is-active harper
        systemctl stop harper
        test $(systemctl show --value -p Result harper) = success
        test $(systemctl show --value -p ExecMainStatus harper) = 0
        cp harperdb-config.yaml /var/lib/harper/hdb
    """)


def compose(guest):
    # Building needs a registry, so the packaged image gets the names that Compose would give to its own builds.
    guest.run(f"""
        if systemctl --quiet is-enabled harper; then systemctl stop harper; fi
        install -D docker-compose /usr/local/lib/docker/cli-plugins/docker-compose
        image=$(docker load -q -i image.tar | sed -n 's/^Loaded image: //p')
        for service in one two three; do docker tag "$image" harper-$service; done
        docker compose -p harper down --volumes
        rm -rf cluster
        HARPER_ADMIN_PASSWORD={PASSWORD} docker compose -p harper up --no-build --pull never --wait
        python3 workload.py create cluster
    """)
    writers = Writers(guest, "cluster")
    writers.wait_for_progress()
    writers.stop()
    for port in [9925, 9935, 9945]:
        # The eventually consistent tables may still be replicating.
        verify = f"python3 workload.py verify cluster {port}"
        print(f"port {port}:", guest.run(f"for attempt in $(seq 10); do {verify} 2>/dev/null && exit; sleep 3; done; {verify}"))
    states = guest.run("""
        docker compose --progress quiet -p harper stop
        docker inspect -f 'exit code {{.State.ExitCode}}, {{.RestartCount}} restarts' $(docker ps -aq)
    """)
    assert states.count("exit code 0, 0 restarts") == 3, states


STEPS = {step.__name__: step for step in [install, upgrade, power, reload, compose]}
