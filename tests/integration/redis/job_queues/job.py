"""The job of RQ's and Celery's workers."""


def double(number):
    with open("ran", "a", encoding="ascii") as ran:
        ran.write(f"{number}\n")
    return 2 * number
