"""An emulated machine without a network device. All its state is in one folder, so a later process can go on using it."""
import os
import shutil
import signal
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path


def run(*command):
    subprocess.run(command, check=True)


def wait_until(condition, description, seconds=3600):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"Timed out waiting until {description}")
        time.sleep(0.05)


class Machine:
    def __init__(self, folder):
        self.folder = folder
        self.share = folder / "share"
        self.data_disk = folder / "data.raw"

    def create(self, system):
        for name in ["vmlinuz", "initrd.img"]:
            shutil.copy(system / name, self.folder)
        run("qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", system / "system.raw", self.folder / "system.qcow2")
        # The node's folder has its own disk, which is sparse and therefore quick to copy.
        run("mke2fs", "-q", "-t", "ext4", self.data_disk, "4G")

    @property
    def pid(self):
        """The emulator's process, or None. The file of a killed emulator may name another process by now."""
        file = self.folder / "qemu.pid"
        try:
            pid = int(file.read_text())
            return pid if bytes(file) in Path(f"/proc/{pid}/cmdline").read_bytes() else None
        except (OSError, ValueError):
            return None

    def boot(self):
        shutil.rmtree(self.share / "queue", ignore_errors=True)
        for name in ["queue", "commands"]:
            (self.share / name).mkdir(exist_ok=True)
        # With -icount the guest's clock follows its instructions, so a busy host causes no timeouts in the guest.
        # Only the guest loses power, so the host need not flush the disk files.
        options = """
            -accel tcg -icount shift=0,sleep=on -cpu Westmere -smp 1 -m 3072 -nodefaults -nic none -display none
            -serial file:console.log -device virtio-rng-pci -kernel vmlinuz -initrd initrd.img
            -drive file=system.qcow2,format=qcow2,if=virtio,cache=unsafe -drive file=data.raw,format=raw,if=virtio,cache=unsafe
            -virtfs local,path=share,mount_tag=share,security_model=none
        """.split()
        options += ["-append", "root=/dev/vda rw console=ttyS0 mitigations=off cryptomgr.notests", "-pidfile", self.folder / "qemu.pid"]
        with (self.folder / "qemu.log").open("w") as log:
            emulator = subprocess.Popen(["qemu-system-x86_64", *options], cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(lambda: self.pid or emulator.poll() is not None, "the emulator starts")
        self.run("true")

    def start(self, script):
        command = Command(self, self.share / "commands" / f"{time.time_ns()}.sh")
        command.file.write_text("trap 'echo \"Failed: $BASH_COMMAND\"' ERR\n" + script)
        command.file.rename(self.share / "queue" / command.file.name)
        return command

    def run(self, script):
        return self.start(script).result()

    @contextmanager
    def frozen(self):
        """Unlike the emulator's own stop command, a signal does not let queued disk requests finish."""
        pid = self.pid
        os.kill(pid, signal.SIGSTOP)
        try:
            threads = ["ps", "-L", "-o", "state=", "-p", str(pid)]
            wait_until(lambda: set(subprocess.check_output(threads).split()) == {b"T"}, "all threads of the emulator stop")
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def kill(self):
        if pid := self.pid:
            os.kill(pid, signal.SIGKILL)
            # The disks stay locked until the last thread has ended.
            threads = ["ps", "-L", "-o", "state=", "-p", str(pid)]
            wait_until(lambda: subprocess.run(threads, capture_output=True).stdout.split() in ([], [b"Z"]), "the emulator ends")


class Command:
    def __init__(self, machine, file):
        self.machine = machine
        self.file = file

    def has_ended(self):
        assert self.machine.pid, "The guest is not running. " + (self.machine.folder / "qemu.log").read_text()
        return self.file.with_suffix(".code").exists()

    def result(self):
        wait_until(self.has_ended, f"{self.file} ends")
        output = self.file.with_suffix(".output").read_text()
        assert self.file.with_suffix(".code").read_text() == "0", output
        return output
