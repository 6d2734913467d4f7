"""Writes transactions, and verifies them: workload.py create|write|verify FOLDER [PORT]

A transaction inserts three rows into one table, and increments its writer's counter in another. When the node has acknowledged it,
the writer appends one byte to its file in FOLDER. That folder is on the host, so a power cut does not affect it.
"""
import base64
import hashlib
import json
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor, as_completed
from http.client import HTTPConnection, HTTPException
from pathlib import Path

PASSWORD = "guest-password"
# In one database, the fsync for one kind of table could hide a missing fsync for the other.
DATABASES = {"eventual": {}, "strong": {"consistency": "cluster"}}
WRITERS_PER_DATABASE = 2


class Client:
    def __init__(self, port, database=None):
        self.connection = HTTPConnection("127.0.0.1", port, timeout=120)
        self.database = database

    def call(self, operation, **arguments):
        login = base64.b64encode(f"admin:{PASSWORD}".encode()).decode()
        if self.database:
            arguments["database"] = self.database
        body = json.dumps({"operation": operation, **arguments}).encode()
        self.connection.request("POST", "/", body, {"Authorization": f"Basic {login}", "Content-Type": "application/json"})
        response = self.connection.getresponse()
        text = response.read()
        if response.status != 200:
            raise HTTPException(f"{operation} in {self.database}: {response.status} {text}")
        return json.loads(text)

    def read(self, table, attribute):
        rows = self.call("search_by_value", table=table, attribute="id", value="*", get_attributes=["*"], **DATABASES[self.database])
        return {row["id"]: row[attribute] for row in rows}

    def wait_until_writable(self):
        deadline = time.monotonic() + 300
        while True:
            try:
                return self.call("upsert", table="probe", records=[{"id": 1, "time": time.time()}])
            except (OSError, HTTPException):
                if time.monotonic() > deadline:
                    raise
                self.connection.close()
                time.sleep(0.5)


def rows_of(writer, number):
    """Every fourth transaction spans several disk blocks."""
    size = 3000 if number % 4 == 3 else 20
    keys = [f"{writer}.{number}.{part}" for part in range(3)]
    return {key: hashlib.shake_128(key.encode()).hexdigest(size) for key in keys}


def create(folder, port):
    folder.mkdir()
    for database, options in DATABASES.items():
        client = Client(port, database)
        client.call("create_database")
        for table in ["entry", "counter", "probe"]:
            client.call("create_table", table=table, primary_key="id", **options)


def write(folder, port):
    """Writes until FOLDER has a file named stop. A writer ends at its first error, so at most one of its transactions is in doubt."""
    def run_writer(database):
        client = Client(port, database)
        client.wait_until_writable()
        writer = f"{database}-{uuid.uuid4().hex[:8]}"
        with (folder / writer).open("xb", buffering=0) as acknowledged:
            while not (folder / "stop").exists():
                rows = rows_of(writer, acknowledged.tell())
                client.call("transaction", operations=[
                    {"operation": "insert", "table": "entry", "records": [{"id": key, "text": text} for key, text in rows.items()]},
                    {"operation": "upsert", "table": "counter", "records": [{"id": writer, "count": {"__op__": "add", "value": 1}}]},
                ])
                acknowledged.write(b".")

    databases = list(DATABASES) * WRITERS_PER_DATABASE
    with ThreadPoolExecutor(len(databases)) as pool:
        for writer in as_completed([pool.submit(run_writer, database) for database in databases]):
            (folder / "stop").touch()
            writer.result()


def verify(folder, port):
    for database in DATABASES:
        client = Client(port, database)
        client.wait_until_writable()
        acknowledged = {file.name: file.stat().st_size for file in folder.glob(f"{database}-*")}
        assert any(acknowledged.values()), f"Nothing was written to {database}"
        counters = client.read("counter", "count")
        expected = {}
        for writer, count in acknowledged.items():
            stored = counters.get(writer, 0)
            assert stored >= count, f"Lost transactions: {writer} has {stored} of {count}"
            assert stored <= count + 1, f"Repeated transactions: {writer} has {stored} of {count}"
            for number in range(stored):
                expected.update(rows_of(writer, number))
        wrong = {key for key, _ in expected.items() ^ client.read("entry", "text").items()}
        assert not wrong, f"Partial transactions: {sorted(wrong)[:20]}"
        print(f"{database}: {sum(acknowledged.values())} acknowledged, {sum(counters.values())} stored.", end=" ")


if __name__ == "__main__":
    action = {"create": create, "write": write, "verify": verify}[sys.argv[1]]
    action(Path(sys.argv[2]), int(sys.argv[3]) if len(sys.argv) > 3 else 9925)
