"""Arguments: `work PORT`, `feed PORT`, `add PORT JOBS`, or `call PORT JOBS`, which awaits each result in turn."""

import sys

import celery
import redis
from job import double, feed

URL = f"redis://127.0.0.1:{sys.argv[2]}"
app = celery.Celery(broker=URL, backend=URL)
task = app.task(double)
if sys.argv[1] == "work":
    app.worker_main(["worker", "--pool=solo", f"--hostname=worker@{sys.argv[2]}"])
elif sys.argv[1] == "feed":
    feed(task.delay, (celery.exceptions.OperationalError, redis.RedisError, RuntimeError))
elif sys.argv[1] == "call":
    for number in range(int(sys.argv[3])):
        assert task.delay(number).get(timeout=20) == 2 * number
else:
    results = [task.delay(number) for number in range(int(sys.argv[3]))]
    for number, result in enumerate(results):
        assert result.get(timeout=60) == 2 * number
