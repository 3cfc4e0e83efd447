"""The job of RQ's and Celery's workers, and a producer of it."""

import itertools
import os
import time


def double(number):
    with open("ran", "a", encoding="ascii") as ran:
        ran.write(f"{number}\n")
    return 2 * number


def feed(add, errors):
    """Adds jobs until the file `enough` exists, and records each job that is acknowledged."""
    for number in itertools.takewhile(lambda _: not os.path.exists("enough"), itertools.count()):
        time.sleep(0.05)
        try:
            add(number)
        except errors as error:
            print(repr(error), flush=True)
            continue
        with open("acknowledged", "a", encoding="ascii") as acknowledged:
            acknowledged.write(f"{number}\n")
